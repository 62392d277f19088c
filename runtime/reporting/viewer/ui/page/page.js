"use strict";(()=>{var sr,ue,ol,Nc,sn,Xs,rl,il,bi,er,Mo,sl,wi,_i,yi,Dc,or={},rr=[],$c=/acit|ex(?:s|g|n|p|$)|rph|grid|ows|mnc|ntw|ine[ch]|zoo|^ord|itera/i,lr=Array.isArray;function Jt(e,t){
for(var n in t)e[n]=t[n];return e}function xi(e){e&&e.parentNode&&e.parentNode.removeChild(e)}function Ic(e,t,n){var o,r,i,s={};for(i in t)i=="key"?o=t[i]:i=="r\
ef"?r=t[i]:s[i]=t[i];if(arguments.length>2&&(s.children=arguments.length>3?sr.call(arguments,2):n),typeof e=="function"&&e.defaultProps!=null)for(i in e.defaultProps)
s[i]===void 0&&(s[i]=e.defaultProps[i]);return tr(e,s,o,r,null)}function tr(e,t,n,o,r){var i={type:e,props:t,key:n,ref:o,__k:null,__:null,__b:0,__e:null,__c:null,
constructor:void 0,__v:r??++ol,__i:-1,__u:0};return r==null&&ue.vnode!=null&&ue.vnode(i),i}function Be(e){return e.children}function nr(e,t){this.props=e,this.context=t}function yn(e,t){if(t==null)return e.__?yn(e.__,e.__i+1):null;for(var n;t<e.__k.length;t++)
if((n=e.__k[t])!=null&&n.__e!=null)return n.__e;return typeof e.type=="function"?yn(e):null}function zc(e){if(e.__P&&e.__d){var t=e.__v,n=t.__e,o=[],r=[],i=Jt({},
t);i.__v=t.__v+1,ue.vnode&&ue.vnode(i),ki(e.__P,i,t,e.__n,e.__P.namespaceURI,32&t.__u?[n]:null,o,n??yn(t),!!(32&t.__u),r),i.__v=t.__v,i.__.__k[i.__i]=i,fl(o,i,r),
t.__e=t.__=null,i.__e!=n&&ll(i)}}function ll(e){if((e=e.__)!=null&&e.__c!=null)return e.__e=e.__c.base=null,e.__k.some(function(t){if(t!=null&&t.__e!=null)return e.
__e=e.__c.base=t.__e}),ll(e)}function el(e){(!e.__d&&(e.__d=!0)&&sn.push(e)&&!ir.__r++||Xs!=ue.debounceRendering)&&((Xs=ue.debounceRendering)||rl)(ir)}function ir(){
try{for(var e,t=1;sn.length;)sn.length>t&&sn.sort(il),e=sn.shift(),t=sn.length,zc(e)}finally{sn.length=ir.__r=0}}function al(e,t,n,o,r,i,s,l,a,c,h){var p,d,b,_,
w,x,S=o&&o.__k||rr,k=t.length;for(a=Fc(n,t,S,a,k),p=0;p<k;p++)(b=n.__k[p])!=null&&(d=b.__i!=-1&&S[b.__i]||or,b.__i=p,x=ki(e,b,d,r,i,s,l,a,c,h),_=b.__e,b.ref&&d.
ref!=b.ref&&(d.ref&&Si(d.ref,null,b),h.push(b.ref,b.__c||_,b)),w==null&&_!=null&&(w=_),4&b.__u?(a=ul(b,a,e),d.__e&&(d.__e=null)):typeof b.type=="function"&&x!==
void 0?a=x:_&&(a=_.nextSibling),b.__u&=-7);return n.__e=w,a}function Fc(e,t,n,o,r){var i,s,l,a,c,h=n.length,p=h,d=0;for(e.__k=new Array(r),i=0;i<r;i++)(s=t[i])!=
null&&typeof s!="boolean"&&typeof s!="function"?(typeof s=="string"||typeof s=="number"||typeof s=="bigint"||s.constructor==String?s=e.__k[i]=tr(null,s,null,null,
null):lr(s)?s=e.__k[i]=tr(Be,{children:s},null,null,null):s.constructor===void 0&&s.__b>0?s=e.__k[i]=tr(s.type,s.props,s.key,s.ref?s.ref:null,s.__v):e.__k[i]=s,
a=i+d,s.__=e,s.__b=e.__b+1,l=null,(c=s.__i=Hc(s,n,a,p))!=-1&&(p--,(l=n[c])&&(l.__u|=2)),l==null||l.__v==null?(c==-1&&(r>h?d--:r<h&&d++),typeof s.type!="function"&&
(s.__u|=4)):c!=a&&(c==a-1?d--:c==a+1?d++:(c>a?d--:d++,s.__u|=4))):e.__k[i]=null;if(p)for(i=0;i<h;i++)(l=n[i])!=null&&(2&l.__u)==0&&(l.__e==o&&(o=yn(l)),dl(l,l));
return o}function ul(e,t,n){var o,r;if(typeof e.type=="function"){for(o=e.__k,r=0;o&&r<o.length;r++)o[r]&&(o[r].__=e,t=ul(o[r],t,n));return t}e.__e!=t&&(t&&e.type&&
!t.parentNode&&(t=yn(e)),t=n.insertBefore(e.__e,t||null));do t=t&&t.nextSibling;while(t!=null&&t.nodeType==8);return t}function Hc(e,t,n,o){var r,i,s,l=e.key,a=e.type,c=t[n],h=c!=null&&(2&c.__u)==0;if(c===null&&l==null||h&&l==c.key&&a==c.type)return n;if(o>(h?1:0)){for(r=n-1,i=n+
1;r>=0||i<t.length;)if((c=t[s=r>=0?r--:i++])!=null&&(2&c.__u)==0&&l==c.key&&a==c.type)return s}return-1}function tl(e,t,n){t[0]=="-"?e.setProperty(t,n??""):e[t]=
n==null?"":typeof n!="number"||$c.test(t)?n:n+"px"}function Xo(e,t,n,o,r){var i,s;e:if(t=="style")if(typeof n=="string")e.style.cssText=n;else{if(typeof o=="str\
ing"&&(e.style.cssText=o=""),o)for(t in o)n&&t in n||tl(e.style,t,"");if(n)for(t in n)o&&n[t]==o[t]||tl(e.style,t,n[t])}else if(t[0]=="o"&&t[1]=="n")i=t!=(t=t.replace(
sl,"$1")),s=t.toLowerCase(),t=s in e||t=="onFocusOut"||t=="onFocusIn"?s.slice(2):t.slice(2),e.l||(e.l={}),e.l[t+i]=n,n?o?n[Mo]=o[Mo]:(n[Mo]=wi,e.addEventListener(
t,i?yi:_i,i)):e.removeEventListener(t,i?yi:_i,i);else{if(r=="http://www.w3.org/2000/svg")t=t.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(t!="width"&&
t!="height"&&t!="href"&&t!="list"&&t!="form"&&t!="tabIndex"&&t!="download"&&t!="rowSpan"&&t!="colSpan"&&t!="role"&&t!="popover"&&t in e)try{e[t]=n??"";break e}catch{}
typeof n=="function"||(n==null||n===!1&&t[4]!="-"?e.removeAttribute(t):e.setAttribute(t,t=="popover"&&n==1?"":n))}}function nl(e){return function(t){if(this.l){
var n=this.l[t.type+e];if(t[er]==null)t[er]=wi++;else if(t[er]<n[Mo])return;return n(ue.event?ue.event(t):t)}}}function ki(e,t,n,o,r,i,s,l,a,c){var h,p,d,b,_,w,
x,S,k,T,C,D,A,W,N,V,O=t.type;if(t.constructor!==void 0)return null;128&n.__u&&(a=!!(32&n.__u),i=[l=t.__e=n.__e]),(h=ue.__b)&&h(t);e:if(typeof O=="function"){p=s.
length;try{if(k=t.props,T=O.prototype&&O.prototype.render,C=(h=O.contextType)&&o[h.__c],D=h?C?C.props.value:h.__:o,n.__c?S=(d=t.__c=n.__c).__=d.__E:(T?t.__c=d=new O(
k,D):(t.__c=d=new nr(k,D),d.constructor=O,d.render=Oc),C&&C.sub(d),d.state||(d.state={}),d.__n=o,b=d.__d=!0,d.__h=[],d._sb=[]),T&&d.__s==null&&(d.__s=d.state),T&&
O.getDerivedStateFromProps!=null&&(d.__s==d.state&&(d.__s=Jt({},d.__s)),Jt(d.__s,O.getDerivedStateFromProps(k,d.__s))),_=d.props,w=d.state,d.__v=t,b)T&&O.getDerivedStateFromProps==
null&&d.componentWillMount!=null&&d.componentWillMount(),T&&d.componentDidMount!=null&&d.__h.push(d.componentDidMount);else{if(T&&O.getDerivedStateFromProps==null&&
k!==_&&d.componentWillReceiveProps!=null&&d.componentWillReceiveProps(k,D),t.__v==n.__v||!d.__e&&d.shouldComponentUpdate!=null&&d.shouldComponentUpdate(k,d.__s,
D)===!1){t.__v!=n.__v&&(d.props=k,d.state=d.__s,d.__d=!1),t.__e=n.__e,t.__k=n.__k,t.__k.some(function(L){L&&(L.__=t)}),rr.push.apply(d.__h,d._sb),d._sb=[],d.__h.
length&&s.push(d),l=yn(n);break e}d.componentWillUpdate!=null&&d.componentWillUpdate(k,d.__s,D),T&&d.componentDidUpdate!=null&&d.__h.push(function(){d.componentDidUpdate(
_,w,x)})}if(d.context=D,d.props=k,d.__P=e,d.__e=!1,A=ue.__r,W=0,T)d.state=d.__s,d.__d=!1,A&&A(t),h=d.render(d.props,d.state,d.context),rr.push.apply(d.__h,d._sb),
d._sb=[];else do d.__d=!1,A&&A(t),h=d.render(d.props,d.state,d.context),d.state=d.__s;while(d.__d&&++W<25);d.state=d.__s,d.getChildContext!=null&&(o=Jt(Jt({},o),
d.getChildContext())),T&&!b&&d.getSnapshotBeforeUpdate!=null&&(x=d.getSnapshotBeforeUpdate(_,w)),N=h!=null&&h.type===Be&&h.key==null?hl(h.props.children):h,l=al(
e,lr(N)?N:[N],t,n,o,r,i,s,l,a,c),d.base=t.__e,t.__u&=-161,d.__h.length&&s.push(d),S&&(d.__E=d.__=null)}catch(L){if(s.length=p,t.__v=null,a||i!=null){if(L.then){
for(t.__u|=a?160:128;l&&l.nodeType==8&&l.nextSibling;)l=l.nextSibling;i!=null&&(i[i.indexOf(l)]=null),t.__e=l}else if(i!=null)for(V=i.length;V--;)xi(i[V])}else t.
__e=n.__e;t.__k==null&&(t.__k=n.__k||[]),L.then||cl(t),ue.__e(L,t,n)}}else i==null&&t.__v==n.__v?(t.__k=n.__k,t.__e=n.__e):l=t.__e=Vc(n.__e,t,n,o,r,i,s,a,c);return(h=
ue.diffed)&&h(t),128&t.__u?void 0:l}function cl(e){e&&(e.__c&&(e.__c.__e=!0),e.__k&&e.__k.some(cl))}function fl(e,t,n){for(var o=0;o<n.length;o++)Si(n[o],n[++o],
n[++o]);ue.__c&&ue.__c(t,e),e.some(function(r){try{e=r.__h,r.__h=[],e.some(function(i){i.call(r)})}catch(i){ue.__e(i,r.__v)}})}function hl(e){return typeof e!="\
object"||e==null||e.__b>0?e:lr(e)?e.map(hl):e.constructor!==void 0?null:Jt({},e)}function Vc(e,t,n,o,r,i,s,l,a){var c,h,p,d,b,_,w,x=n.props||or,S=t.props,k=t.type;
if(k=="svg"?r="http://www.w3.org/2000/svg":k=="math"?r="http://www.w3.org/1998/Math/MathML":r||(r="http://www.w3.org/1999/xhtml"),i!=null){for(c=0;c<i.length;c++)
if((b=i[c])&&"setAttribute"in b==!!k&&(k?b.localName==k:b.nodeType==3)){e=b,i[c]=null;break}}if(e==null){if(k==null)return document.createTextNode(S);e=document.
createElementNS(r,k,S.is&&S),l&&(ue.__m&&ue.__m(t,i),l=!1),i=null}if(k==null)x===S||l&&e.data==S||(e.data=S);else{if(i=k=="textarea"&&S.defaultValue!=null?null:
i&&sr.call(e.childNodes),!l&&i!=null)for(x={},c=0;c<e.attributes.length;c++)x[(b=e.attributes[c]).name]=b.value;for(c in x)b=x[c],c=="dangerouslySetInnerHTML"?p=
b:c=="children"||c in S||c=="value"&&"defaultValue"in S||c=="checked"&&"defaultChecked"in S||Xo(e,c,null,b,r);for(c in S)b=S[c],c=="children"?d=b:c=="dangerousl\
ySetInnerHTML"?h=b:c=="value"?_=b:c=="checked"?w=b:l&&typeof b!="function"||x[c]===b||Xo(e,c,b,x[c],r);if(h)l||p&&(h.__html==p.__html||h.__html==e.innerHTML)||(e.
innerHTML=h.__html),t.__k=[];else if(p&&(e.innerHTML=""),al(t.type=="template"?e.content:e,lr(d)?d:[d],t,n,o,k=="foreignObject"?"http://www.w3.org/1999/xhtml":r,
i,s,i?i[0]:n.__k&&yn(n,0),l,a),i!=null)for(c=i.length;c--;)xi(i[c]);l&&k!="textarea"||(c="value",k=="progress"&&_==null?e.removeAttribute("value"):_!=null&&(_!==
e[c]||k=="progress"&&!_||k=="option"&&_!=x[c])&&Xo(e,c,_,x[c],r),c="checked",w!=null&&w!=e[c]&&Xo(e,c,w,x[c],r))}return e}function Si(e,t,n){try{if(typeof e=="f\
unction"){var o=typeof e.__u=="function";o&&e.__u(),o&&t==null||(e.__u=e(t))}else e.current=t}catch(r){ue.__e(r,n)}}function dl(e,t,n){var o,r;if(ue.unmount&&ue.
unmount(e),(o=e.ref)&&(o.current&&o.current!=e.__e||Si(o,null,t)),(o=e.__c)!=null){if(o.componentWillUnmount)try{o.componentWillUnmount()}catch(i){ue.__e(i,t)}o.
base=o.__P=o.__n=null}if(o=e.__k)for(r=0;r<o.length;r++)o[r]&&dl(o[r],t,n||typeof e.type!="function");n||xi(e.__e),e.__c=e.__=e.__e=void 0}function Oc(e,t,n){return this.
constructor(e,n)}function wn(e,t,n){var o,r,i,s;t==document&&(t=document.documentElement),ue.__&&ue.__(e,t),r=(o=typeof n=="function")?null:n&&n.__k||t.__k,i=[],
s=[],ki(t,e=(!o&&n||t).__k=Ic(Be,null,[e]),r||or,or,t.namespaceURI,!o&&n?[n]:r?null:t.firstChild?sr.call(t.childNodes):null,i,!o&&n?n:r?r.__e:t.firstChild,o,s),
fl(i,e,s),e.props.children=null}sr=rr.slice,ue={__e:function(e,t,n,o){for(var r,i,s;t=t.__;)if((r=t.__c)&&!r.__)try{if((i=r.constructor)&&i.getDerivedStateFromError!=null&&(r.setState(i.getDerivedStateFromError(
e)),s=r.__d),r.componentDidCatch!=null&&(r.componentDidCatch(e,o||{}),s=r.__d),s)return r.__E=r}catch(l){e=l}throw e}},ol=0,Nc=function(e){return e!=null&&e.constructor===
void 0},nr.prototype.setState=function(e,t){var n;n=this.__s!=null&&this.__s!=this.state?this.__s:this.__s=Jt({},this.state),typeof e=="function"&&(e=e(Jt({},n),
this.props)),e&&Jt(n,e),e!=null&&this.__v&&(t&&this._sb.push(t),el(this))},nr.prototype.forceUpdate=function(e){this.__v&&(this.__e=!0,e&&this.__h.push(e),el(this))},
nr.prototype.render=Be,sn=[],rl=typeof Promise=="function"?Promise.prototype.then.bind(Promise.resolve()):setTimeout,il=function(e,t){return e.__v.__b-t.__v.__b},
ir.__r=0,bi=Math.random().toString(8),er="__d"+bi,Mo="__a"+bi,sl=/(PointerCapture)$|Capture$/i,wi=0,_i=nl(!1),yi=nl(!0),Dc=0;var Wc=new URLSearchParams(location.search).get("token")??"",Mi=class extends Error{};async function ce(e,t){let n;try{n=await fetch(`/api/1/${e}`,{method:"POST",
headers:{authorization:`Bearer ${Wc}`},body:JSON.stringify(t)})}catch{throw new Mi("Cannot reach the server. Restart caps_runtime view.")}if(n.ok)return await n.
json();let o=await n.text(),r=o.trim();try{r=JSON.parse(o).error}catch{}throw new Error(r)}var ut=class{constructor(t,n,o){this.view=t;this.onResponse=n;this.onError=
o}#e=!1;#n;request(t){this.#n=t,this.#e||this.#t()}async#t(){for(this.#e=!0;this.#n;){let t=this.#n;this.#n=void 0;try{let n=await ce(this.view,t);this.onResponse(
n,t)}catch(n){this.onError(n)}}this.#e=!1}};var Gc=12,Uc=1.5;function ur(e){let t=e.pace*Gc,n=e.state===2?Math.min(e.end*1.02,t):t;return{window:[Math.floor(-e.pace/4),Math.max(Math.ceil(n),1e3)],speed:e.
pace/Uc}}function cr(e){return["loss","test_loss","train_loss","steps"].find(n=>e.metrics.includes(n))??e.metrics[0]??""}var ar=class{constructor(t){this.state=
t}#e=new Set;set(t){let n=new Set;for(let o of Object.keys(t))this.state[o]!==t[o]&&n.add(o);if(n.size!==0){this.state={...this.state,...t};for(let o of[...this.#e])
o(n)}}subscribe(t){return this.#e.add(t),()=>this.#e.delete(t)}redraw(t,n){let o=!1,r=()=>{o||(o=!0,requestAnimationFrame(()=>{o=!1,n()}))};return this.subscribe(
i=>{t.some(s=>i.has(s))&&r()}),r(),r}};var pl={reading:250,growing:1500};function hr(e){let{run:t,following:n}=e.state;e.set({following:!n&&t.state===1,playing:!1})}var fr=class{constructor(t,n){this.
store=t;this.cursor=n;t.subscribe(o=>{o.has("run")&&this.#n()}),this.#n(),t.state.following&&this.#r()}#e=!1;async seekWhenAvailable(t){let{recording:n}=this.store.
state,o=()=>{let{run:r}=this.store.state;return r.first+r.events>t||r.state===2};for(;this.store.state.recording===n&&!o();)await new Promise(r=>setTimeout(r,100));
this.store.state.recording===n&&await this.cursor.go(`goto ${t}`)}#n(){let{state:t}=this.store.state.run;this.#e||t===2||(this.#e=!0,setTimeout(()=>{this.#t().catch(
this.cursor.onError).finally(()=>{this.#e=!1,this.#n()})},t===0?pl.reading:pl.growing))}async#t(){let{recording:t,run:n}=this.store.state,o=await ce("growth",{recording:t}),
i=o.state===2||o.edition!==n.edition?await ce("run",{recording:t}):null,{state:s}=this.store;if(!(s.recording!==t||s.run!==n)){if(i)this.store.set({run:i,revision:s.
revision+1});else{let l=n.events===0&&o.events>0,a=o.events===n.events&&o.end===n.end;Object.assign(n,o),s.metric||this.store.set({metric:cr(n)}),l&&this.store.
set(ur(n)),a||this.store.set({revision:s.revision+1})}s.following&&this.#r()}}#r(){let{run:t,window:n,following:o}=this.store.state,r=n[1]-n[0];this.cursor.scrub(
t.end),this.store.set({following:o&&t.state!==2}),(t.end>n[1]-r/10||t.end<n[0])&&this.cursor.window([t.end-r*.85,t.end+r*.15])}};var Co,Ae,Ci,ml,pr=0,kl=[],Le=ue,gl=Le.__b,vl=Le.__r,bl=Le.diffed,_l=Le.__c,yl=Le.unmount,wl=Le.__;function Ei(e,t){Le.__h&&Le.__h(Ae,e,pr||t),pr=0;var n=Ae.__H||
(Ae.__H={__:[],__h:[]});return e>=n.__.length&&n.__.push({}),n.__[e]}function ye(e){return pr=1,Pi(Ml,e)}function Pi(e,t,n){var o=Ei(Co++,2);if(o.t=e,!o.__c&&(o.
__=[n?n(t):Ml(void 0,t),function(l){var a=o.__N?o.__N[0]:o.__[0],c=o.t(a,l);a!==c&&(o.__N=[c,o.__[1]],o.__c.setState({}))}],o.__c=Ae,!Ae.__f)){var r=function(l,a,c){
if(!o.__c.__H)return!0;var h=!1,p=o.__c.props!==l;if(o.__c.__H.__.some(function(b){if(b.__N){h=!0;var _=b.__[0];b.__=b.__N,b.__N=void 0,_!==b.__[0]&&(p=!0)}}),i){
var d=i.call(this,l,a,c);return h?d||p:d}return!h||p};Ae.__f=!0;var i=Ae.shouldComponentUpdate,s=Ae.componentWillUpdate;Ae.componentWillUpdate=function(l,a,c){if(this.
__e){var h=i;i=void 0,r(l,a,c),i=h}s&&s.call(this,l,a,c)},Ae.shouldComponentUpdate=r}return o.__N||o.__}function ct(e,t){var n=Ei(Co++,3);!Le.__s&&Sl(n.__H,t)&&
(n.__=e,n.u=t,Ae.__H.__h.push(n))}function Xn(e){return pr=5,Bc(function(){return{current:e}},[])}function Bc(e,t){var n=Ei(Co++,7);return Sl(n.__H,t)&&(n.__=e(),n.__H=t,n.__h=e),n.__}function jc(){for(var e;e=kl.shift();){var t=e.__H;if(e.__P&&t)try{t.__h.some(dr),t.__h.some(Ti),t.__h=[]}catch(n){t.__h=[],Le.__e(n,e.__v)}}}Le.__b=function(e){
Ae=null,gl&&gl(e)},Le.__=function(e,t){e&&t.__k&&t.__k.__m&&(e.__m=t.__k.__m),wl&&wl(e,t)},Le.__r=function(e){vl&&vl(e),Co=0;var t=(Ae=e.__c).__H;t&&(Ci===Ae?(t.
__h=[],Ae.__h=[],t.__.some(function(n){n.__N&&(n.__=n.__N),n.u=n.__N=void 0})):(t.__h.some(dr),t.__h.some(Ti),t.__h=[],Co=0)),Ci=Ae},Le.diffed=function(e){bl&&bl(
e);var t=e.__c;t&&t.__H&&(t.__H.__h.length&&(kl.push(t)!==1&&ml===Le.requestAnimationFrame||((ml=Le.requestAnimationFrame)||qc)(jc)),t.__H.__.some(function(n){n.
u&&(n.__H=n.u,n.u=void 0)})),Ci=Ae=null},Le.__c=function(e,t){t.some(function(n){try{n.__h.some(dr),n.__h=n.__h.filter(function(o){return!o.__||Ti(o)})}catch(o){
t.some(function(r){r.__h&&(r.__h=[])}),t=[],Le.__e(o,n.__v)}}),_l&&_l(e,t)},Le.unmount=function(e){yl&&yl(e);var t,n=e.__c;n&&n.__H&&(n.__H.__.some(function(o){
try{dr(o)}catch(r){t=r}}),n.__H=void 0,t&&Le.__e(t,n.__v))};var xl=typeof requestAnimationFrame=="function";function qc(e){var t,n=function(){clearTimeout(o),xl&&
cancelAnimationFrame(t),setTimeout(e)},o=setTimeout(n,35);xl&&(t=requestAnimationFrame(n))}function dr(e){var t=Ae,n=e.__c;typeof n=="function"&&(e.__c=void 0,n()),
Ae=t}function Ti(e){var t=Ae;e.__c=e.__(),Ae=t}function Sl(e,t){return!e||e.length!==t.length||t.some(function(n,o){return n!==e[o]})}function Ml(e,t){return typeof t==
"function"?t(e):t}function Te(e,...t){let[,n]=Pi(r=>r+1,0),o=e.state;return ct(()=>(e.state!==o&&n(0),e.subscribe(r=>t.some(i=>r.has(i))&&n(0))),[e]),e.state}function To(e,t,n){let[
o,r]=ye({result:null,error:""});return ct(()=>{let i=!0;if(!n)return;let s=setTimeout(()=>{ce("command",{recording:e,event:t,line:n}).then(l=>i&&r({result:l,error:""}),
l=>i&&r({result:null,error:l.message}))},80);return()=>{i=!1,clearTimeout(s)}},[e,t,n]),n?o:{result:null,error:""}}function mr(e,t){let{recording:n,event:o,playing:r}=Te(
e,"recording","event","playing"),[i,s]=ye(o);return!r&&i!==o&&s(o),To(n,r?i:o,t)}function gr(e,t,n){let{recording:o,event:r,playing:i}=Te(e,"recording","event",
"playing","pinned"),[s,l]=ye({response:null,error:""});return ct(()=>{if(i)return;let a=!0,c=setTimeout(()=>{n(e.state,r).then(h=>a&&l({response:h,error:""}),h=>a&&
l({response:null,error:h.message}))},80);return()=>{a=!1,clearTimeout(c)}},[o,r,i,t]),s}function vr(e,t){document.cookie=`caps_${e}=${t}; max-age=31536000; samesite=strict`}function Eo(e){let t=`caps_${e}=`;return document.cookie.split("; ").find(n=>n.
startsWith(t))?.slice(t.length)}function xn(e,t){let n=0;for(let o=0;o<t;++o)Cl.has(e.kinds[o]??"")||++n;return Cl.has(e.kinds[t]??"")?-1:n%6}var Cl=new Set(["start","stop","gradient_ready","t\
imer","crash","down","proposal","view"]),Ai,Tl=[];function Yc(){let e=getComputedStyle(document.documentElement),t=n=>e.getPropertyValue(`--${n}`).trim();return{
text:t("text"),muted:t("muted"),faint:t("faint"),line:t("line"),edge:t("edge"),background:t("background"),accent:t("accent"),computing:t("computing"),waiting:t(
"waiting"),idle:t("idle"),down:t("down"),kinds:[1,2,3,4,5,6].map(n=>t(`kind-${n}`)),font:e.fontFamily}}function Me(){return Ai??=Yc(),Ai}function eo(e){Tl.push(
e)}function El(){Ai=void 0;for(let e of Tl)e()}matchMedia("(prefers-color-scheme: dark)").addEventListener("change",El);function _r(){let e=document.documentElement,
t=getComputedStyle(e).colorScheme==="dark";e.dataset.theme=t?"light":"dark",vr("theme",e.dataset.theme),El()}function Pl(){let e=Eo("theme");e&&(document.documentElement.
dataset.theme=e)}var yr=matchMedia("(prefers-reduced-motion: reduce)"),br=[[0,34,78],[50,65,109],[87,93,109],[112,113,115],[138,134,120],[165,156,116],[195,179,
105],[225,204,85],[254,232,56]];function Po(e){let t=Math.min(Math.max(e,0),1)*(br.length-1),n=Math.min(Math.floor(t),br.length-2),o=br[n],r=br[n+1];return`rgb(${o.
map((s,l)=>Math.round(s+(r[l]-s)*(t-n))).join(",")})`}function wr(e){let t=Number.POSITIVE_INFINITY,n=Number.NEGATIVE_INFINITY;for(let o of e)o!==null&&(t=Math.
min(t,o),n=Math.max(n,o));return[t,n]}var Kc=0;function g(e,t,n,o,r,i){t||(t={});var s,l,a=t;if("ref"in a)for(l in a={},t)l=="ref"?s=t[l]:a[l]=t[l];var c={type:e,props:a,key:n,ref:s,__k:null,__:null,__b:0,__e:null,
__c:null,constructor:void 0,__v:--Kc,__i:-1,__u:0,__source:r,__self:i};if(typeof e=="function"&&(s=e.defaultProps))for(l in s)a[l]===void 0&&(a[l]=s[l]);return ue.
vnode&&ue.vnode(c),c}function to({label:e,close:t,children:n}){return g("div",{class:"backdrop",onClick:t,children:g("div",{role:"dialog","aria-modal":"true","aria-label":e,onClick:o=>o.
stopPropagation(),onKeyDown:o=>{o.key==="Escape"&&(o.stopPropagation(),t())},children:n})})}function Al({ended:e}){let[t,n]=ye(!1);if(!e?.status)return null;let{status:o,text:r,warnings:i=[]}=e,s=i.length;if(o==="ok"&&s===0)return null;let l=()=>n(!1);
return g(Be,{children:[g("button",{type:"button",class:"run-status",onClick:()=>n(!0),children:[o,s>0&&`, ${s} ${s===1?"warning":"warnings"}`]}),t&&g(to,{label:"\
Run status",close:l,children:[g("h2",{children:["Status: ",o]}),g("ul",{class:"run-warnings",children:[r&&g("li",{children:r}),i.map(a=>g("li",{children:a}))]}),
g("button",{type:"button",ref:a=>a?.focus(),onClick:l,children:"Close"})]})]})}var Jc=[["s",1e9],["ms",1e6],["\xB5s",1e3],["ns",1]];function de(e,t=0){let n=Math.abs(e),[o,r]=Jc.find(([,a])=>n>=a)??["ns",1],i=t>0?Math.min(6,Math.max(0,Math.
ceil(Math.log10(r/t)))):-1,s=e/r,l=i<0?String(Number(s.toPrecision(4))):s.toFixed(i);return e===0?"0":`${l} ${o}`}function je(e){if(e==null)return"\u2013";if(Number.
isInteger(e)&&Math.abs(e)<1e6)return String(e);let t=Math.abs(e);return t>=1e6||t<.001&&t>0?e.toExponential(2):String(Number(e.toPrecision(4)))}function xr(e){for(let[
t,n]of[["GB",1e9],["MB",1e6],["kB",1e3]])if(e>=n)return`${(e/n).toPrecision(3)} ${t}`;return`${e} B`}function Ne(e){return e.replaceAll("_"," ")}function kr(e){
if(e.kind==="gradient_ready")return"computed a gradient";if(e.kind==="start")return"started";if(e.kind==="stop")return"stopped";if(e.kind==="crash"||e.kind==="d\
own")return"went down";if(e.kind==="timer")return"handled a timer";let t=e.kind.endsWith("s")?Ne(e.kind):`a ${Ne(e.kind)}`,n=e.source>=0&&e.source!==e.destination;
return`received ${t}${n?` from node ${e.source}`:""}`}function Rl(e){let{protocol:t,model:n,data:o}=e.scenario,r=new Map;for(let l of e.nodes)r.set(l.role,(r.get(
l.role)??0)+1);let i=[...r].map(([l,a])=>`${a} ${Ne(l)}${a===1?"":"s"}`).join(", "),s=[t&&Ne(t),n&&`${Ne(n)}${o?` on ${Ne(o)}`:""}`];return[i,...s,`${e.clock} c\
lock`,de(e.end)].filter(Boolean).join(" \xB7 ")}function kn(e,t){let n=e[t];return n?e.filter(r=>r.name===n.name).length===1?n.name:n.file.split("/").at(-2)??n.
file:""}function Qc(e){return e.problem?e.problem:e.state===0?`Loading: ${e.events} events so far\u2026`:e.state===1?"":e.ended?e.ended.text:"Incomplete recording: the \
run did not finish."}function Nl({store:e,open:t,tour:n}){let{run:o,recordings:r,recording:i,error:s,tour:l}=Te(e,"run","revision","recording","recordings","err\
or","help","tour"),a=s||Qc(o);return g("header",{children:[r.length>1?g("select",{"aria-label":"Recording",value:i,onChange:c=>t(Number(c.currentTarget.value)),
children:r.map((c,h)=>g("option",{value:h,title:c.file,children:kn(r,h)}))}):g("h1",{title:o.file,children:o.name}),g("p",{class:"muted",children:Rl(o)}),a&&g("\
p",{class:"status",role:"status",title:a,children:a}),g(Al,{ended:o.ended}),n&&l===null&&g("button",{type:"button",onClick:n,children:"Take a one-minute tour"}),
g("button",{type:"button",class:"plain","aria-label":"Toggle dark mode",title:"Toggle dark mode",onClick:_r,children:"\u25D0"}),g("button",{type:"button",class:"\
plain","aria-label":"Help",title:"Help (?)",onClick:()=>e.set({help:!e.state.help}),children:"?"})]})}var Zc=1.5;function Ao(e,t){let{speed:n,run:o}=e.state,r=n*
Zc**t;e.set({speed:Math.min(Math.max(r,o.pace/1e3),Math.max(o.end,1))})}function Dl({store:e,cursor:t,player:n}){let{playing:o,speed:r,run:i,following:s}=Te(e,"\
playing","speed","run","revision","following"),l=(a,c,h,p="plain")=>g("button",{type:"button",class:p,"aria-label":a,title:a,onClick:h,children:c});return g("di\
v",{class:"playback",role:"toolbar","aria-label":"Playback",children:[l("Previous round (shift \u2190)","\xAB",()=>void t.go("back round")),l("Previous event (\u2190\
)","\u2039",()=>void t.go("back")),g("button",{type:"button",class:"play",title:"space",disabled:i.events===0,onClick:()=>n.toggle(),children:o?"Pause":"Play"}),
l("Next event (\u2192)","\u203A",()=>void t.go("step")),l("Next round (shift \u2192)","\xBB",()=>void t.go("step round")),g("span",{class:"speed",children:[l("S\
lower (,)","\u2212",()=>Ao(e,-1)),g("output",{"aria-label":"Speed",children:[de(Number(r.toPrecision(2))),"/s"]}),l("Faster (.)","+",()=>Ao(e,1))]}),g("span",{class:"\
space"}),i.state===1&&g("button",{type:"button",class:"live","aria-pressed":s,title:"Follow the live run (l)",onClick:()=>hr(e),children:"live"}),g(Xc,{store:e})]})}
function Xc({store:e}){let{time:t,run:n}=Te(e,"time","run","revision");return g("output",{class:"clock","aria-label":"Run time",children:[de(t,n.pace/10)," ",g(
"span",{class:"muted",children:["/ ",de(n.end)]})]})}var Ll=16;function $l({store:e}){let{colorMetric:t,run:n,moment:o,edges:r,grouped:i}=Te(e,"colorMetric","ru\
n","revision","moment","edges","grouped"),[s,l]=wr(o?.values??[]),a=n.kinds.map((h,p)=>[h,xn(n,p)]).filter(([,h])=>h>=0).slice(0,6),c=h=>{let p=n.nodes.findIndex(
d=>d.id===h);p>=0&&e.set({node:p})};return g("div",{class:"legend",children:[g("select",{"aria-label":"Node color",value:t,onChange:h=>e.set({colorMetric:h.currentTarget.
value}),children:[g("option",{value:"",children:"activity"}),n.metrics.map(h=>g("option",{value:h,children:Ne(h)}))]}),t?g("span",{class:"scale",children:[Number.
isFinite(s)?je(s):"no value yet"," ",g("i",{class:"ramp"})," ",Number.isFinite(l)?je(l):""]}):["computing","waiting","idle","down"].map(h=>g("span",{children:[g(
"i",{class:h})," ",h]})),a.map(([h,p])=>g("span",{children:[g("i",{class:`message kind-${p+1}`})," ",Ne(h)]})),g("select",{"aria-label":"Edge width",value:r,onChange:h=>e.
set({edges:h.currentTarget.value}),children:[g("option",{value:"bytes",children:"edges by bytes"}),g("option",{value:"latency",children:"edges by latency"})]}),
n.nodes.length>Ll&&g("label",{children:[g("input",{type:"checkbox",checked:i,onChange:h=>e.set({grouped:h.currentTarget.checked})})," ","group nodes"]}),n.nodes.
length>Ll&&g("input",{type:"number","aria-label":"Find a node",placeholder:"find node",onInput:h=>c(h.currentTarget.valueAsNumber)})]})}var ef="uplot",tf="u-hz",nf="u-vt",of="u-title",rf="u-wrap",sf="u-under",lf="u-over",af="u-axis",Cn="u-off",uf="u-select",cf="u-cursor-x",ff="u-cursor-y",hf="u-\
cursor-pt",df="u-legend",pf="u-live",mf="u-inline",gf="u-series",vf="u-marker",Il="u-label",bf="u-value",Lo="width",No="height";var zl="bottom",no="left",Ri="right",Yi="#000",Fl=Yi+"0",Li="mousemove",Hl="mousedown",Ni="mouseup",Vl="mouseenter",Ol="mouseleave",Wl="dblclick",_f="resize",yf="\
scroll",Gl="change",Er="dppxchange",Ki="--",uo=typeof window<"u",Fi=uo?document:null,ro=uo?window:null,wf=uo?navigator:null,se,Sr;function Hi(){let e=devicePixelRatio;
se!=e&&(se=e,Sr&&Oi(Gl,Sr,Hi),Sr=matchMedia(`(min-resolution: ${se-.001}dppx) and (max-resolution: ${se+.001}dppx)`),Tn(Gl,Sr,Hi),ro.dispatchEvent(new CustomEvent(
Er)))}function gt(e,t){if(t!=null){let n=e.classList;!n.contains(t)&&n.add(t)}}function Vi(e,t){let n=e.classList;n.contains(t)&&n.remove(t)}function we(e,t,n){
e.style[t]=n+"px"}function Dt(e,t,n,o){let r=Fi.createElement(e);return t!=null&&gt(r,t),n?.insertBefore(r,o),r}function Tt(e,t){return Dt("div",e,t)}var Ul=new WeakMap;
function Bt(e,t,n,o,r){let i="translate("+t+"px,"+n+"px)",s=Ul.get(e);i!=s&&(e.style.transform=i,Ul.set(e,i),t<0||n<0||t>o||n>r?gt(e,Cn):Vi(e,Cn))}var Bl=new WeakMap;
function jl(e,t,n){let o=t+n,r=Bl.get(e);o!=r&&(Bl.set(e,o),e.style.background=t,e.style.borderColor=n)}var ql=new WeakMap;function Yl(e,t,n,o){let r=t+""+n,i=ql.
get(e);r!=i&&(ql.set(e,r),e.style.height=n+"px",e.style.width=t+"px",e.style.marginLeft=o?-t/2+"px":0,e.style.marginTop=o?-n/2+"px":0)}var Ji={passive:!0},xf={...Ji,
capture:!0};function Tn(e,t,n,o){t.addEventListener(e,n,o?xf:Ji)}function Oi(e,t,n,o){t.removeEventListener(e,n,Ji)}uo&&Hi();function $t(e,t,n,o){let r;n=n||0,o=
o||t.length-1;let i=o<=2147483647;for(;o-n>1;)r=i?n+o>>1:vt((n+o)/2),t[r]<e?n=r:o=r;return e-t[n]<=t[o]-e?n:o}function xa(e){return(n,o,r)=>{let i=-1,s=-1;for(let l=o;l<=
r;l++)if(e(n[l])){i=l;break}for(let l=r;l>=o;l--)if(e(n[l])){s=l;break}return[i,s]}}var ka=e=>e!=null,Sa=e=>e!=null&&e>0,Rr=xa(ka),kf=xa(Sa);function Sf(e,t,n,o=0,r=!1){
let i=r?kf:Rr,s=r?Sa:ka;[t,n]=i(e,t,n);let l=e[t],a=e[t];if(t>-1)if(o==1)l=e[t],a=e[n];else if(o==-1)l=e[n],a=e[t];else for(let c=t;c<=n;c++){let h=e[c];s(h)&&(h<
l?l=h:h>a&&(a=h))}return[l??pe,a??-pe]}function Lr(e,t,n,o){let r=Ql(e),i=Ql(t);e==t&&(r==-1?(e*=n,t/=n):(e/=n,t*=n));let s=n==10?Qt:Ma,l=r==1?vt:Et,a=i==1?Et:vt,
c=l(s(Fe(e))),h=a(s(Fe(t))),p=io(n,c),d=io(n,h);return n==10&&(c<0&&(p=me(p,-c)),h<0&&(d=me(d,-h))),o||n==2?(e=p*r,t=d*i):(e=Pa(e,p),t=Nr(t,d)),[e,t]}function Qi(e,t,n,o){
let r=Lr(e,t,n,o);return e==0&&(r[0]=0),t==0&&(r[1]=0),r}var Zi=.1,Kl={mode:3,pad:Zi},$o={pad:0,soft:null,mode:0},Mf={min:$o,max:$o};function Pr(e,t,n,o){return Dr(
n)?Jl(e,t,n):($o.pad=n,$o.soft=o?0:null,$o.mode=o?3:0,Jl(e,t,Mf))}function re(e,t){return e??t}function Cf(e,t,n){for(t=re(t,0),n=re(n,e.length-1);t<=n;){if(e[t]!=
null)return!0;t++}return!1}function Jl(e,t,n){let o=n.min,r=n.max,i=re(o.pad,0),s=re(r.pad,0),l=re(o.hard,-pe),a=re(r.hard,pe),c=re(o.soft,pe),h=re(r.soft,-pe),
p=re(o.mode,0),d=re(r.mode,0),b=t-e,_=Qt(b),w=nt(Fe(e),Fe(t)),x=Qt(w),S=Fe(x-_);(b<1e-24||S>10)&&(b=0,(e==0||t==0)&&(b=1e-24,p==2&&c!=pe&&(i=0),d==2&&h!=-pe&&(s=
0)));let k=b||w||1e3,T=Qt(k),C=io(10,vt(T)),D=k*(b==0?e==0?.1:1:i),A=me(Pa(e-D,C/10),24),W=e>=c&&(p==1||p==3&&A<=c||p==2&&A>=c)?c:pe,N=nt(l,A<W&&e>=W?W:It(W,A)),
V=k*(b==0?t==0?.1:1:s),O=me(Nr(t+V,C/10),24),L=t<=h&&(d==1||d==3&&O>=h||d==2&&O<=h)?h:-pe,J=It(a,O>L&&t<=L?L:nt(L,O));return N==J&&N==0&&(J=100),[N,J]}var Tf=new Intl.
NumberFormat(uo?wf.language:"en-US"),Xi=e=>Tf.format(e),bt=Math,Tr=bt.PI,Fe=bt.abs,vt=bt.floor,ze=bt.round,Et=bt.ceil,It=bt.min,nt=bt.max,io=bt.pow,Ql=bt.sign,Qt=bt.
log10,Ma=bt.log2,Ef=(e,t=1)=>bt.sinh(e)*t,Di=(e,t=1)=>bt.asinh(e/t),pe=1/0;function Zl(e){return(Qt((e^e>>31)-(e>>31))|0)+1}function Wi(e,t,n){return It(nt(e,t),
n)}function Ca(e){return typeof e=="function"}function ee(e){return Ca(e)?e:()=>e}var Pf=()=>{},Ta=e=>e,Ea=(e,t)=>t,Af=e=>null,Xl=e=>!0,ea=(e,t)=>e==t,Rf=/\.\d*?(?=9{6,}|0{6,})/gm,
En=e=>{if(Ra(e)||an.has(e))return e;let t=`${e}`,n=t.match(Rf);if(n==null)return e;let o=n[0].length-1;if(t.indexOf("e-")!=-1){let[r,i]=t.split("e");return+`${En(
r)}e${i}`}return me(e,o)};function Sn(e,t){return En(me(En(e/t))*t)}function Nr(e,t){return En(Et(En(e/t))*t)}function Pa(e,t){return En(vt(En(e/t))*t)}function me(e,t=0){
if(Ra(e))return e;let n=10**t,o=e*n*(1+Number.EPSILON);return ze(o)/n}var an=new Map;function Aa(e){return((""+e).split(".")[1]||"").length}function zo(e,t,n,o){
let r=[],i=o.map(Aa);for(let s=t;s<n;s++){let l=Fe(s),a=me(io(e,s),l);for(let c=0;c<o.length;c++){let h=e==10?+`${o[c]}e${s}`:o[c]*a,p=(s>=0?0:l)+(s>=i[c]?0:i[c]),
d=e==10?h:me(h,p);r.push(d),an.set(d,p)}}return r}var Io={},es=[],so=[null,null],ln=Array.isArray,Ra=Number.isInteger,Lf=e=>e===void 0;function ta(e){return typeof e==
"string"}function Dr(e){let t=!1;if(e!=null){let n=e.constructor;t=n==null||n==Object}return t}function Nf(e){return e!=null&&typeof e=="object"}var Df=Object.getPrototypeOf(
Uint8Array),La="__proto__";function lo(e,t=Dr){let n;if(ln(e)){let o=e.find(r=>r!=null);if(ln(o)||t(o)){n=Array(e.length);for(let r=0;r<e.length;r++)n[r]=lo(e[r],
t)}else n=e.slice()}else if(e instanceof Df)n=e.slice();else if(t(e)){n={};for(let o in e)o!=La&&(n[o]=lo(e[o],t))}else n=e;return n}function De(e){let t=arguments;
for(let n=1;n<t.length;n++){let o=t[n];for(let r in o)r!=La&&(Dr(e[r])?De(e[r],lo(o[r])):e[r]=lo(o[r]))}return e}var $f=0,If=1,zf=2;function Ff(e,t,n){for(let o=0,
r,i=-1;o<t.length;o++){let s=t[o];if(s>i){for(r=s-1;r>=0&&e[r]==null;)e[r--]=null;for(r=s+1;r<n&&e[r]==null;)e[i=r++]=null}}}function Hf(e,t){if(Wf(e)){let s=e[0].
slice();for(let l=1;l<e.length;l++)s.push(...e[l].slice(1));return Gf(s[0])||(s=Of(s)),s}let n=new Set;for(let s=0;s<e.length;s++){let a=e[s][0],c=a.length;for(let h=0;h<
c;h++)n.add(a[h])}let o=[Array.from(n).sort((s,l)=>s-l)],r=o[0].length,i=new Map;for(let s=0;s<r;s++)i.set(o[0][s],s);for(let s=0;s<e.length;s++){let l=e[s],a=l[0];
for(let c=1;c<l.length;c++){let h=l[c],p=Array(r).fill(void 0),d=t?t[s][c]:If,b=[];for(let _=0;_<h.length;_++){let w=h[_],x=i.get(a[_]);w===null?d!=$f&&(p[x]=w,
d==zf&&b.push(x)):p[x]=w}Ff(p,b,r),o.push(p)}}return o}var Vf=typeof queueMicrotask>"u"?e=>Promise.resolve().then(e):queueMicrotask;function Of(e){let t=e[0],n=t.
length,o=Array(n);for(let i=0;i<o.length;i++)o[i]=i;o.sort((i,s)=>t[i]-t[s]);let r=[];for(let i=0;i<e.length;i++){let s=e[i],l=Array(n);for(let a=0;a<n;a++)l[a]=
s[o[a]];r.push(l)}return r}function Wf(e){let t=e[0][0],n=t.length;for(let o=1;o<e.length;o++){let r=e[o][0];if(r.length!=n)return!1;if(r!=t){for(let i=0;i<n;i++)
if(r[i]!=t[i])return!1}}return!0}function Gf(e,t=100){let n=e.length;if(n<=1)return!0;let o=0,r=n-1;for(;o<=r&&e[o]==null;)o++;for(;r>=o&&e[r]==null;)r--;if(r<=
o)return!0;let i=nt(1,vt((r-o+1)/t));for(let s=e[o],l=o+i;l<=r;l+=i){let a=e[l];if(a!=null){if(a<=s)return!1;s=a}}return!0}var Na=["January","February","March",
"April","May","June","July","August","September","October","November","December"],Da=["Sunday","Monday","Tuesday","Wednesday","Thursday","Friday","Saturday"];function $a(e){
return e.slice(0,3)}var Uf=Da.map($a),Bf=Na.map($a),jf={MMMM:Na,MMM:Bf,WWWW:Da,WWW:Uf};function Ro(e){return(e<10?"0":"")+e}function qf(e){return(e<10?"00":e<100?
"0":"")+e}var Yf={YYYY:e=>e.getFullYear(),YY:e=>(e.getFullYear()+"").slice(2),MMMM:(e,t)=>t.MMMM[e.getMonth()],MMM:(e,t)=>t.MMM[e.getMonth()],MM:e=>Ro(e.getMonth()+
1),M:e=>e.getMonth()+1,DD:e=>Ro(e.getDate()),D:e=>e.getDate(),WWWW:(e,t)=>t.WWWW[e.getDay()],WWW:(e,t)=>t.WWW[e.getDay()],HH:e=>Ro(e.getHours()),H:e=>e.getHours(),
h:e=>{let t=e.getHours();return t==0?12:t>12?t-12:t},AA:e=>e.getHours()>=12?"PM":"AM",aa:e=>e.getHours()>=12?"pm":"am",a:e=>e.getHours()>=12?"p":"a",mm:e=>Ro(e.
getMinutes()),m:e=>e.getMinutes(),ss:e=>Ro(e.getSeconds()),s:e=>e.getSeconds(),fff:e=>qf(e.getMilliseconds())};function ts(e,t){t=t||jf;let n=[],o=/\{([a-z]+)\}|[^{]+/gi,
r;for(;r=o.exec(e);)n.push(r[0][0]=="{"?Yf[r[1]]:r[0]);return i=>{let s="";for(let l=0;l<n.length;l++)s+=typeof n[l]=="string"?n[l]:n[l](i,t);return s}}var Kf=new Intl.
DateTimeFormat().resolvedOptions().timeZone;function Jf(e,t){let n;return t=="UTC"||t=="Etc/UTC"?n=new Date(+e+e.getTimezoneOffset()*6e4):t==Kf?n=e:(n=new Date(
e.toLocaleString("en-US",{timeZone:t})),n.setMilliseconds(e.getMilliseconds())),n}var Ia=e=>e%1==0,Ar=[1,2,2.5,5],Qf=zo(10,-32,0,Ar),za=zo(10,0,32,Ar),Zf=za.filter(
Ia),Mn=Qf.concat(za),ns=`
`,Fa="{YYYY}",na=ns+Fa,Ha="{M}/{D}",Do=ns+Ha,Mr=Do+"/{YY}",Va="{aa}",Xf="{h}:{mm}",oo=Xf+Va,oa=ns+oo,ra=":{ss}",ae=null;function Oa(e){let t=e*1e3,n=t*60,o=n*60,
r=o*24,i=r*30,s=r*365,a=(e==1?zo(10,0,3,Ar).filter(Ia):zo(10,-3,0,Ar)).concat([t,t*5,t*10,t*15,t*30,n,n*5,n*10,n*15,n*30,o,o*2,o*3,o*4,o*6,o*8,o*12,r,r*2,r*3,r*
4,r*5,r*6,r*7,r*8,r*9,r*10,r*15,i,i*2,i*3,i*4,i*6,s,s*2,s*5,s*10,s*25,s*50,s*100]),c=[[s,Fa,ae,ae,ae,ae,ae,ae,1],[r*28,"{MMM}",na,ae,ae,ae,ae,ae,1],[r,Ha,na,ae,
ae,ae,ae,ae,1],[o,"{h}"+Va,Mr,ae,Do,ae,ae,ae,1],[n,oo,Mr,ae,Do,ae,ae,ae,1],[t,ra,Mr+" "+oo,ae,Do+" "+oo,ae,oa,ae,1],[e,ra+".{fff}",Mr+" "+oo,ae,Do+" "+oo,ae,oa,
ae,1]];function h(p){return(d,b,_,w,x,S)=>{let k=[],T=x>=s,C=x>=i&&x<s,D=p(_),A=me(D*e,3),W=$i(D.getFullYear(),T?0:D.getMonth(),C||T?1:D.getDate()),N=me(W*e,3);
if(C||T){let V=C?x/i:0,O=T?x/s:0,L=A==N?A:me($i(W.getFullYear()+O,W.getMonth()+V,1)*e,3),J=new Date(ze(L/e)),z=J.getFullYear(),q=J.getMonth();for(let G=0;L<=w;G++){
let te=$i(z+O*G,q+V*G,1),j=te-p(me(te*e,3));L=me((+te+j)*e,3),L<=w&&k.push(L)}}else{let V=x>=r?r:x,O=vt(_)-vt(A),L=N+O+Nr(A-N,V);k.push(L);let J=p(L),z=J.getHours()+
J.getMinutes()/n+J.getSeconds()/o,q=x/o,G=d.axes[b]._space,te=S/G;for(;L=me(L+x,e==1?0:3),!(L>w);)if(q>1){let j=vt(me(z+q,6))%24,ne=p(L).getHours()-j;ne>1&&(ne=
-1),L-=ne*o,z=(z+q)%24;let fe=k[k.length-1];me((L-fe)/x,3)*te>=.7&&k.push(L)}else k.push(L)}return k}}return[a,c,h]}var[eh,th,nh]=Oa(1),[oh,rh,ih]=Oa(.001);zo(2,
-53,53,[1]);function ia(e,t){return e.map(n=>n.map((o,r)=>r==0||r==8||o==null?o:t(r==1||n[8]==0?o:n[1]+o)))}function sa(e,t){return(n,o,r,i,s)=>{let l=t.find(_=>s>=
_[0])||t[t.length-1],a,c,h,p,d,b;return o.map(_=>{let w=e(_),x=w.getFullYear(),S=w.getMonth(),k=w.getDate(),T=w.getHours(),C=w.getMinutes(),D=w.getSeconds(),A=x!=
a&&l[2]||S!=c&&l[3]||k!=h&&l[4]||T!=p&&l[5]||C!=d&&l[6]||D!=b&&l[7]||l[1];return a=x,c=S,h=k,p=T,d=C,b=D,A(w)})}}function sh(e,t){let n=ts(t);return(o,r,i,s,l)=>r.
map(a=>n(e(a)))}function $i(e,t,n){return new Date(e,t,n)}function la(e,t){return t(e)}var lh="{YYYY}-{MM}-{DD} {h}:{mm}{aa}";function aa(e,t){return(n,o,r,i)=>i==
null?Ki:t(e(o))}function ah(e,t){let n=e.series[t];return n.width?n.stroke(e,t):n.points.width?n.points.stroke(e,t):null}function uh(e,t){return e.series[t].fill(
e,t)}var ch={show:!0,live:!0,isolate:!1,mount:Pf,markers:{show:!0,width:2,stroke:ah,fill:uh,dash:"solid"},idx:null,idxs:null,values:[]};function fh(e,t){let n=e.
cursor.points,o=Tt(),r=n.size(e,t);we(o,Lo,r),we(o,No,r);let i=r/-2;we(o,"marginLeft",i),we(o,"marginTop",i);let s=n.width(e,t,r);return s&&we(o,"borderWidth",s),
o}function hh(e,t){let n=e.series[t].points;return n._fill||n._stroke}function dh(e,t){let n=e.series[t].points;return n._stroke||n._fill}function ph(e,t){return e.
series[t].points.size}var Ii=[0,0];function mh(e,t,n){return Ii[0]=t,Ii[1]=n,Ii}function Cr(e,t,n,o=!0){return r=>{r.button==0&&(!o||r.target==t)&&n(r)}}function zi(e,t,n,o=!0){
return r=>{(!o||r.target==t)&&n(r)}}var gh={show:!0,x:!0,y:!0,lock:!1,move:mh,points:{one:!1,show:fh,size:ph,width:0,stroke:dh,fill:hh},bind:{mousedown:Cr,mouseup:Cr,
click:Cr,dblclick:Cr,mousemove:zi,mouseleave:zi,mouseenter:zi},drag:{setScale:!0,x:!0,y:!1,dist:0,uni:null,click:(e,t)=>{t.stopPropagation(),t.stopImmediatePropagation()},
_x:!1,_y:!1},focus:{dist:(e,t,n,o,r)=>o-r,prox:-1,bias:0},hover:{skip:[void 0],prox:null,bias:0},left:-10,top:-10,idx:null,dataIdx:null,idxs:null,event:null},Wa={
show:!0,stroke:"rgba(0,0,0,0.07)",width:2},os=De({},Wa,{filter:Ea}),Ga=De({},os,{size:10}),Ua=De({},Wa,{show:!1}),rs='12px system-ui, -apple-system, "Segoe UI",\
 Roboto, "Helvetica Neue", Arial, "Noto Sans", sans-serif, "Apple Color Emoji", "Segoe UI Emoji", "Segoe UI Symbol", "Noto Color Emoji"',Ba="bold "+rs,ja=1.5,ua={
show:!0,scale:"x",stroke:Yi,space:50,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:Ba,side:2,grid:os,ticks:Ga,border:Ua,font:rs,lineGap:ja,rotate:0},
vh="Value",bh="Time",ca={show:!0,scale:"x",auto:!1,sorted:1,min:pe,max:-pe,idxs:[]};function _h(e,t,n,o,r){return t.map(i=>i==null?"":Xi(i))}function yh(e,t,n,o,r,i,s){
let l=[],a=an.get(r)||0;n=s?n:me(Nr(n,r),a);for(let c=n;c<=o;c=me(c+r,a))l.push(Object.is(c,-0)?0:c);return l}function Gi(e,t,n,o,r,i,s){let l=[],a=e.scales[e.axes[t].
scale].log,c=a==10?Qt:Ma,h=vt(c(n));r=io(a,h),a==10&&(r=Mn[$t(r,Mn)]);let p=n,d=r*a;a==10&&(d=Mn[$t(d,Mn)]);do l.push(p),p=p+r,a==10&&!an.has(p)&&(p=me(p,an.get(
r))),p>=d&&(r=p,d=r*a,a==10&&(d=Mn[$t(d,Mn)]));while(p<=o);return l}function wh(e,t,n,o,r,i,s){let a=e.scales[e.axes[t].scale].asinh,c=o>a?Gi(e,t,nt(a,n),o,r):[
a],h=o>=0&&n<=0?[0]:[];return(n<-a?Gi(e,t,nt(a,-o),-n,r):[a]).reverse().map(d=>-d).concat(h,c)}var qa=/./,xh=/[12357]/,kh=/[125]/,fa=/1/,Ui=(e,t,n,o)=>e.map((r,i)=>t==
4&&r==0||i%o==0&&n.test(r.toExponential()[r<0?1:0])?r:null);function Sh(e,t,n,o,r){let i=e.axes[n],s=i.scale,l=e.scales[s],a=e.valToPos,c=i._space,h=a(10,s),p=a(
9,s)-h>=c?qa:a(7,s)-h>=c?xh:a(5,s)-h>=c?kh:fa;if(p==fa){let d=Fe(a(1,s)-h);if(d<c)return Ui(t.slice().reverse(),l.distr,p,Et(c/d)).reverse()}return Ui(t,l.distr,
p,1)}function Mh(e,t,n,o,r){let i=e.axes[n],s=i.scale,l=i._space,a=e.valToPos,c=Fe(a(1,s)-a(2,s));return c<l?Ui(t.slice().reverse(),3,qa,Et(l/c)).reverse():t}function Ch(e,t,n,o){
return o==null?Ki:t==null?"":Xi(t)}var ha={show:!0,scale:"y",stroke:Yi,space:30,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:Ba,side:3,grid:os,ticks:Ga,
border:Ua,font:rs,lineGap:ja,rotate:0};function Th(e,t){let n=3+(e||1)*2;return me(n*t,3)}function Eh(e,t){let{scale:n,idxs:o}=e.series[0],r=e._data[0],i=e.valToPos(
r[o[0]],n,!0),s=e.valToPos(r[o[1]],n,!0),l=Fe(s-i),a=e.series[t],c=l/(a.points.space*se);return o[1]-o[0]<=c}var da={scale:null,auto:!0,sorted:0,min:pe,max:-pe},
Ya=(e,t,n,o,r)=>r,pa={show:!0,auto:!0,sorted:0,gaps:Ya,alpha:1,facets:[De({},da,{scale:"x"}),De({},da,{scale:"y"})]},ma={scale:"y",auto:!0,sorted:0,show:!0,spanGaps:!1,
gaps:Ya,alpha:1,points:{show:Eh,filter:null},values:null,min:pe,max:-pe,idxs:[],path:null,clip:null};function Ph(e,t,n,o,r){return n/10}var Ka={time:!0,auto:!0,
distr:1,log:10,asinh:1,min:null,max:null,dir:1,ori:0},Ah=De({},Ka,{time:!1,ori:1}),ga={};function Ja(e,t){let n=ga[e];return n||(n={key:e,plots:[],sub(o){n.plots.
push(o)},unsub(o){n.plots=n.plots.filter(r=>r!=o)},pub(o,r,i,s,l,a,c){for(let h=0;h<n.plots.length;h++)n.plots[h]!=r&&n.plots[h].pub(o,r,i,s,l,a,c)}},e!=null&&(ga[e]=
n)),n}var ao=1,Bi=2;function Pn(e,t,n){let o=e.mode,r=e.series[t],i=o==2?e._data[t]:e._data,s=e.scales,l=e.bbox,a=i[0],c=o==2?i[1]:i[t],h=o==2?s[r.facets[0].scale]:
s[e.series[0].scale],p=o==2?s[r.facets[1].scale]:s[r.scale],d=l.left,b=l.top,_=l.width,w=l.height,x=e.valToPosH,S=e.valToPosV;return h.ori==0?n(r,a,c,h,p,x,S,d,
b,_,w,Ir,co,Fr,Za,eu):n(r,a,c,h,p,S,x,b,d,w,_,zr,fo,ls,Xa,tu)}function is(e,t){let n=0,o=0,r=re(e.bands,es);for(let i=0;i<r.length;i++){let s=r[i];s.series[0]==
t?n=s.dir:s.series[1]==t&&(s.dir==1?o|=1:o|=2)}return[n,o==1?-1:o==2?1:o==3?2:0]}function Rh(e,t,n,o,r){let i=e.mode,s=e.series[t],l=i==2?s.facets[1].scale:s.scale,
a=e.scales[l];return r==-1?a.min:r==1?a.max:a.distr==3?a.dir==1?a.min:a.max:0}function Zt(e,t,n,o,r,i){return Pn(e,t,(s,l,a,c,h,p,d,b,_,w,x)=>{let S=s.pxRound,k=c.
dir*(c.ori==0?1:-1),T=c.ori==0?co:fo,C,D;k==1?(C=n,D=o):(C=o,D=n);let A=S(p(l[C],c,w,b)),W=S(d(a[C],h,x,_)),N=S(p(l[D],c,w,b)),V=S(d(i==1?h.max:h.min,h,x,_)),O=new Path2D(
r);return T(O,N,V),T(O,A,V),T(O,A,W),O})}function $r(e,t,n,o,r,i){let s=null;if(e.length>0){s=new Path2D;let l=t==0?Fr:ls,a=n;for(let p=0;p<e.length;p++){let d=e[p];
if(d[1]>d[0]){let b=d[0]-a;b>0&&l(s,a,o,b,o+i),a=d[1]}}let c=n+r-a,h=10;c>0&&l(s,a,o-h/2,c,o+i+h)}return s}function Lh(e,t,n){let o=e[e.length-1];o&&o[0]==t?o[1]=
n:e.push([t,n])}function ss(e,t,n,o,r,i,s){let l=[],a=e.length;for(let c=r==1?n:o;c>=n&&c<=o;c+=r)if(t[c]===null){let p=c,d=c;if(r==1)for(;++c<=o&&t[c]===null;)
d=c;else for(;--c>=n&&t[c]===null;)d=c;let b=i(e[p]),_=d==p?b:i(e[d]),w=p-r;b=s<=0&&w>=0&&w<a?i(e[w]):b;let S=d+r;_=s>=0&&S>=0&&S<a?i(e[S]):_,_>=b&&l.push([b,_])}
return l}function va(e){return e==0?Ta:e==1?ze:t=>Sn(t,e)}function Qa(e){let t=e==0?Ir:zr,n=e==0?(r,i,s,l,a,c)=>{r.arcTo(i,s,l,a,c)}:(r,i,s,l,a,c)=>{r.arcTo(s,i,
a,l,c)},o=e==0?(r,i,s,l,a)=>{r.rect(i,s,l,a)}:(r,i,s,l,a)=>{r.rect(s,i,a,l)};return(r,i,s,l,a,c=0,h=0)=>{c==0&&h==0?o(r,i,s,l,a):(c=It(c,l/2,a/2),h=It(h,l/2,a/2),
t(r,i+c,s),n(r,i+l,s,i+l,s+a,c),n(r,i+l,s+a,i,s+a,h),n(r,i,s+a,i,s,h),n(r,i,s,i+l,s,c),r.closePath())}}var Ir=(e,t,n)=>{e.moveTo(t,n)},zr=(e,t,n)=>{e.moveTo(n,t)},
co=(e,t,n)=>{e.lineTo(t,n)},fo=(e,t,n)=>{e.lineTo(n,t)},Fr=Qa(0),ls=Qa(1),Za=(e,t,n,o,r,i)=>{e.arc(t,n,o,r,i)},Xa=(e,t,n,o,r,i)=>{e.arc(n,t,o,r,i)},eu=(e,t,n,o,r,i,s)=>{
e.bezierCurveTo(t,n,o,r,i,s)},tu=(e,t,n,o,r,i,s)=>{e.bezierCurveTo(n,t,r,o,s,i)};function nu(e){return(t,n,o,r,i)=>Pn(t,n,(s,l,a,c,h,p,d,b,_,w,x)=>{let{pxRound:S,
points:k}=s,T,C;c.ori==0?(T=Ir,C=Za):(T=zr,C=Xa);let D=me(k.width*se,3),A=(k.size-k.width)/2*se,W=me(A*2,3),N=new Path2D,V=new Path2D,{left:O,top:L,width:J,height:z}=t.
bbox;Fr(V,O-W,L-W,J+W*2,z+W*2);let q=G=>{if(a[G]!=null){let te=S(p(l[G],c,w,b)),j=S(d(a[G],h,x,_));T(N,te+A,j),C(N,te,j,A,0,Tr*2)}};if(i)i.forEach(q);else for(let G=o;G<=
r;G++)q(G);return{stroke:D>0?N:null,fill:N,clip:V,flags:ao|Bi}})}function ou(e){return(t,n,o,r,i,s)=>{o!=r&&(i!=o&&s!=o&&e(t,n,o),i!=r&&s!=r&&e(t,n,r),e(t,n,s))}}
var Nh=ou(co),Dh=ou(fo);function ru(e){let t=re(e?.alignGaps,0);return(n,o,r,i)=>Pn(n,o,(s,l,a,c,h,p,d,b,_,w,x)=>{[r,i]=Rr(a,r,i);let S=s.pxRound,k=z=>S(p(z,c,w,
b)),T=z=>S(d(z,h,x,_)),C,D;c.ori==0?(C=co,D=Nh):(C=fo,D=Dh);let A=c.dir*(c.ori==0?1:-1),W={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:ao},N=W.
stroke,V=!1;if(i-r>=w*4){let z=U=>n.posToVal(U,c.key,!0),q=null,G=null,te,j,st,xe=k(l[A==1?r:i]),ne=k(l[r]),fe=k(l[i]),Z=z(A==1?ne+1:fe-1);for(let U=A==1?r:i;U>=
r&&U<=i;U+=A){let $e=l[U],ke=(A==1?$e<Z:$e>Z)?xe:k($e),le=a[U];ke==xe?le!=null?(j=le,q==null?(C(N,ke,T(j)),te=q=G=j):j<q?q=j:j>G&&(G=j)):le===null&&(V=!0):(q!=null&&
D(N,xe,T(q),T(G),T(te),T(j)),le!=null?(j=le,C(N,ke,T(j)),q=G=te=j):(q=G=null,le===null&&(V=!0)),xe=ke,Z=z(xe+A))}q!=null&&q!=G&&st!=xe&&D(N,xe,T(q),T(G),T(te),T(
j))}else for(let z=A==1?r:i;z>=r&&z<=i;z+=A){let q=a[z];q===null?V=!0:q!=null&&C(N,k(l[z]),T(q))}let[L,J]=is(n,o);if(s.fill!=null||L!=0){let z=W.fill=new Path2D(
N),q=s.fillTo(n,o,s.min,s.max,L),G=T(q),te=k(l[r]),j=k(l[i]);A==-1&&([j,te]=[te,j]),C(z,j,G),C(z,te,G)}if(!s.spanGaps){let z=[];V&&z.push(...ss(l,a,r,i,A,k,t)),
W.gaps=z=s.gaps(n,o,r,i,z),W.clip=$r(z,c.ori,b,_,w,x)}return J!=0&&(W.band=J==2?[Zt(n,o,r,i,N,-1),Zt(n,o,r,i,N,1)]:Zt(n,o,r,i,N,J)),W})}function $h(e){let t=re(
e.align,1),n=re(e.ascDesc,!1),o=re(e.alignGaps,0),r=re(e.extend,!1);return(i,s,l,a)=>Pn(i,s,(c,h,p,d,b,_,w,x,S,k,T)=>{[l,a]=Rr(p,l,a);let C=c.pxRound,{left:D,width:A}=i.
bbox,W=ne=>C(_(ne,d,k,x)),N=ne=>C(w(ne,b,T,S)),V=d.ori==0?co:fo,O={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:ao},L=O.stroke,J=d.dir*(d.ori==
0?1:-1),z=N(p[J==1?l:a]),q=W(h[J==1?l:a]),G=q,te=q;r&&t==-1&&(te=D,V(L,te,z)),V(L,q,z);for(let ne=J==1?l:a;ne>=l&&ne<=a;ne+=J){let fe=p[ne];if(fe==null)continue;
let Z=W(h[ne]),U=N(fe);t==1?V(L,Z,z):V(L,G,U),V(L,Z,U),z=U,G=Z}let j=G;r&&t==1&&(j=D+A,V(L,j,z));let[st,xe]=is(i,s);if(c.fill!=null||st!=0){let ne=O.fill=new Path2D(
L),fe=c.fillTo(i,s,c.min,c.max,st),Z=N(fe);V(ne,j,Z),V(ne,te,Z)}if(!c.spanGaps){let ne=[];ne.push(...ss(h,p,l,a,J,W,o));let fe=c.width*se/2,Z=n||t==1?fe:-fe,U=n||
t==-1?-fe:fe;ne.forEach($e=>{$e[0]+=Z,$e[1]+=U}),O.gaps=ne=c.gaps(i,s,l,a,ne),O.clip=$r(ne,d.ori,x,S,k,T)}return xe!=0&&(O.band=xe==2?[Zt(i,s,l,a,L,-1),Zt(i,s,l,
a,L,1)]:Zt(i,s,l,a,L,xe)),O})}function ba(e,t,n,o,r,i,s=pe){if(e.length>1){let l=null;for(let a=0,c=1/0;a<e.length;a++)if(t[a]!==void 0){if(l!=null){let h=Fe(e[a]-
e[l]);h<c&&(c=h,s=Fe(n(e[a],o,r,i)-n(e[l],o,r,i)))}l=a}}return s}function Ih(e){e=e||Io;let t=re(e.size,[.6,pe,1]),n=e.align||0,o=e.gap||0,r=e.radius;r=r==null?
[0,0]:typeof r=="number"?[r,0]:r;let i=ee(r),s=1-t[0],l=re(t[1],pe),a=re(t[2],1),c=re(e.disp,Io),h=re(e.each,b=>{}),{fill:p,stroke:d}=c;return(b,_,w,x)=>Pn(b,_,
(S,k,T,C,D,A,W,N,V,O,L)=>{let J=S.pxRound,z=n,q=o*se,G=l*se,te=a*se,j,st;C.ori==0?[j,st]=i(b,_):[st,j]=i(b,_);let xe=C.dir*(C.ori==0?1:-1),ne=C.ori==0?Fr:ls,fe=C.
ori==0?h:(F,ge,Ie,In,hn,Ht,dn)=>{h(F,ge,Ie,hn,In,dn,Ht)},Z=re(b.bands,es).find(F=>F.series[0]==_),U=Z!=null?Z.dir:0,$e=S.fillTo(b,_,S.min,S.max,U),Qe=J(W($e,D,L,
V)),ke,le,Pt,ft=O,Ce=J(S.width*se),Ft=!1,qt=null,wt=null,Xt=null,Nn=null;p!=null&&(Ce==0||d!=null)&&(Ft=!0,qt=p.values(b,_,w,x),wt=new Map,new Set(qt).forEach(F=>{
F!=null&&wt.set(F,new Path2D)}),Ce>0&&(Xt=d.values(b,_,w,x),Nn=new Map,new Set(Xt).forEach(F=>{F!=null&&Nn.set(F,new Path2D)})));let{x0:Dn,size:vo}=c;if(Dn!=null&&
vo!=null){z=1,k=Dn.values(b,_,w,x),Dn.unit==2&&(k=k.map(Ie=>b.posToVal(N+Ie*O,C.key,!0)));let F=vo.values(b,_,w,x);vo.unit==2?le=F[0]*O:le=A(F[0],C,O,N)-A(0,C,O,
N),ft=ba(k,T,A,C,O,N,ft),Pt=ft-le+q}else ft=ba(k,T,A,C,O,N,ft),Pt=ft*s+q,le=ft-Pt;Pt<1&&(Pt=0),Ce>=le/2&&(Ce=0),Pt<5&&(J=Ta);let Go=Pt>0,cn=ft-Pt-(Go?Ce:0);le=J(
Wi(cn,te,G)),ke=(z==0?le/2:z==xe?0:le)-z*xe*((z==0?q/2:0)+(Go?Ce/2:0));let Ze={stroke:null,fill:null,clip:null,band:null,gaps:null,flags:0},$n=Ft?null:new Path2D,
Yt=null;if(Z!=null)Yt=b.data[Z.series[1]];else{let{y0:F,y1:ge}=c;F!=null&&ge!=null&&(T=ge.values(b,_,w,x),Yt=F.values(b,_,w,x))}let fn=j*le,Q=st*le;for(let F=xe==
1?w:x;F>=w&&F<=x;F+=xe){let ge=T[F];if(ge==null)continue;if(Yt!=null){let lt=Yt[F]??0;if(ge-lt==0)continue;Qe=W(lt,D,L,V)}let Ie=C.distr!=2||c!=null?k[F]:F,In=A(
Ie,C,O,N),hn=W(re(ge,$e),D,L,V),Ht=J(In-ke),dn=J(nt(hn,Qe)),ht=J(It(hn,Qe)),xt=dn-ht;if(ge!=null){let lt=ge<0?Q:fn,At=ge<0?fn:Q;Ft?(Ce>0&&Xt[F]!=null&&ne(Nn.get(
Xt[F]),Ht,ht+vt(Ce/2),le,nt(0,xt-Ce),lt,At),qt[F]!=null&&ne(wt.get(qt[F]),Ht,ht+vt(Ce/2),le,nt(0,xt-Ce),lt,At)):ne($n,Ht,ht+vt(Ce/2),le,nt(0,xt-Ce),lt,At),fe(b,
_,F,Ht-Ce/2,ht,le+Ce,xt)}}return Ce>0?Ze.stroke=Ft?Nn:$n:Ft||(Ze._fill=S.width==0?S._fill:S._stroke??S._fill,Ze.width=0),Ze.fill=Ft?wt:$n,Ze})}function zh(e,t){
let n=re(t?.alignGaps,0);return(o,r,i,s)=>Pn(o,r,(l,a,c,h,p,d,b,_,w,x,S)=>{[i,s]=Rr(c,i,s);let k=l.pxRound,T=j=>k(d(j,h,x,_)),C=j=>k(b(j,p,S,w)),D,A,W;h.ori==0?
(D=Ir,W=co,A=eu):(D=zr,W=fo,A=tu);let N=h.dir*(h.ori==0?1:-1),V=T(a[N==1?i:s]),O=V,L=[],J=[];for(let j=N==1?i:s;j>=i&&j<=s;j+=N)if(c[j]!=null){let xe=a[j],ne=T(
xe);L.push(O=ne),J.push(C(c[j]))}let z={stroke:e(L,J,D,W,A,k),fill:null,clip:null,band:null,gaps:null,flags:ao},q=z.stroke,[G,te]=is(o,r);if(l.fill!=null||G!=0){
let j=z.fill=new Path2D(q),st=l.fillTo(o,r,l.min,l.max,G),xe=C(st);W(j,O,xe),W(j,V,xe)}if(!l.spanGaps){let j=[];j.push(...ss(a,c,i,s,N,T,n)),z.gaps=j=l.gaps(o,r,
i,s,j),z.clip=$r(j,h.ori,_,w,x,S)}return te!=0&&(z.band=te==2?[Zt(o,r,i,s,q,-1),Zt(o,r,i,s,q,1)]:Zt(o,r,i,s,q,te)),z})}function Fh(e){return zh(Hh,e)}function Hh(e,t,n,o,r,i){
let s=e.length;if(s<2)return null;let l=new Path2D;if(n(l,e[0],t[0]),s==2)o(l,e[1],t[1]);else{let a=Array(s),c=Array(s-1),h=Array(s-1),p=Array(s-1);for(let d=0;d<
s-1;d++)h[d]=t[d+1]-t[d],p[d]=e[d+1]-e[d],c[d]=h[d]/p[d];a[0]=c[0];for(let d=1;d<s-1;d++)c[d]===0||c[d-1]===0||c[d-1]>0!=c[d]>0?a[d]=0:(a[d]=3*(p[d-1]+p[d])/((2*
p[d]+p[d-1])/c[d-1]+(p[d]+2*p[d-1])/c[d]),isFinite(a[d])||(a[d]=0));a[s-1]=c[s-2];for(let d=0;d<s-1;d++)r(l,e[d]+p[d]/3,t[d]+a[d]*p[d]/3,e[d+1]-p[d]/3,t[d+1]-a[d+
1]*p[d]/3,e[d+1],t[d+1])}return l}var ji=new Set;function _a(){for(let e of ji)e.syncRect(!0)}uo&&(Tn(_f,ro,_a),Tn(yf,ro,_a,!0),Tn(Er,ro,()=>{qe.pxRatio=se}));var Vh=ru(),
Oh=nu();function ya(e,t,n,o){return(o?[e[0],e[1]].concat(e.slice(2)):[e[0]].concat(e.slice(1))).map((i,s)=>qi(i,s,t,n))}function Wh(e,t){return e.map((n,o)=>o==
0?{}:De({},t,n))}function qi(e,t,n,o){return De({},t==0?n:o,e)}function iu(e,t,n){return t==null?so:[t,n]}var Gh=iu;function Uh(e,t,n){return t==null?so:Pr(t,n,
Zi,!0)}function su(e,t,n,o){return t==null?so:Lr(t,n,e.scales[o].log,!1)}var Bh=su;function lu(e,t,n,o){return t==null?so:Qi(t,n,e.scales[o].log,!1)}var jh=lu;function qh(e,t,n,o,r){
let i=nt(Zl(e),Zl(t)),s=t-e,l=$t(r/o*s,n);do{let a=n[l],c=o*a/s;if(c>=r&&i+(a<5?an.get(a):0)<=17)return[a,c]}while(++l<n.length);return[0,0]}function wa(e){let t,
n;return e=e.replace(/(\d+)px/,(o,r)=>(t=ze((n=+r)*se))+"px"),[e,t,n]}function Yh(e){e.show&&[e.font,e.labelFont].forEach(t=>{let n=me(t[2]*se,1);t[0]=t[0].replace(
/[0-9.]+px/,n+"px"),t[1]=n})}function qe(e,t,n){let o={mode:re(e.mode,1)},r=o.mode;function i(u,f,m,v){let y=f.valToPct(u);return v+m*(f.dir==-1?1-y:y)}function s(u,f,m,v){
let y=f.valToPct(u);return v+m*(f.dir==-1?y:1-y)}function l(u,f,m,v){return f.ori==0?i(u,f,m,v):s(u,f,m,v)}o.valToPosH=i,o.valToPosV=s;let a=!1;o.status=0;let c=o.
root=Tt(ef);if(e.id!=null&&(c.id=e.id),gt(c,e.class),e.title){let u=Tt(of,c);u.textContent=e.title}let h=Dt("canvas"),p=o.ctx=h.getContext("2d"),d=Tt(rf,c);Tn("\
click",d,u=>{u.target===_&&(ve!=qn||Se!=Yn)&&Ke.click(o,u)},!0);let b=o.under=Tt(sf,d);d.appendChild(h);let _=o.over=Tt(lf,d);e=lo(e);let w=+re(e.pxAlign,1),x=va(
w);(e.plugins||[]).forEach(u=>{u.opts&&(e=u.opts(o,e)||e)});let S=e.ms||.001,k=o.series=r==1?ya(e.series||[],ca,ma,!1):Wh(e.series||[null],pa),T=o.axes=ya(e.axes||
[],ua,ha,!0),C=o.scales={},D=o.bands=e.bands||[];D.forEach(u=>{u.fill=ee(u.fill||null),u.dir=re(u.dir,-1)});let A=r==2?k[1].facets[0].scale:k[0].scale,W={axes:bc,
series:dc},N=(e.drawOrder||["axes","series"]).map(u=>W[u]);function V(u){let f=u.distr==3?m=>Qt(m>0?m:u.clamp(o,m,u.min,u.max,u.key)):u.distr==4?m=>Di(m,u.asinh):
u.distr==100?m=>u.fwd(m):m=>m;return m=>{let v=f(m),{_min:y,_max:M}=u,E=M-y;return(v-y)/E}}function O(u){let f=C[u];if(f==null){let m=(e.scales||Io)[u]||Io;if(m.
from!=null){O(m.from);let v=De({},C[m.from],m,{key:u});v.valToPct=V(v),C[u]=v}else{f=C[u]=De({},u==A?Ka:Ah,m),f.key=u;let v=f.time,y=f.range,M=ln(y);if((u!=A||r==
2&&!v)&&(M&&(y[0]==null||y[1]==null)&&(y={min:y[0]==null?Kl:{mode:1,hard:y[0],soft:y[0]},max:y[1]==null?Kl:{mode:1,hard:y[1],soft:y[1]}},M=!1),!M&&Dr(y))){let E=y;
y=(P,R,$)=>R==null?so:Pr(R,$,E)}f.range=ee(y||(v?Gh:u==A?f.distr==3?Bh:f.distr==4?jh:iu:f.distr==3?su:f.distr==4?lu:Uh)),f.auto=ee(M?!1:f.auto),f.clamp=ee(f.clamp||
Ph),f._min=f._max=null,f.valToPct=V(f)}}}O("x"),O("y"),r==1&&k.forEach(u=>{O(u.scale)}),T.forEach(u=>{O(u.scale)});for(let u in e.scales)O(u);let L=C[A],J=L.distr,
z,q;L.ori==0?(gt(c,tf),z=i,q=s):(gt(c,nf),z=s,q=i);let G={};for(let u in C){let f=C[u];(f.min!=null||f.max!=null)&&(G[u]={min:f.min,max:f.max},f.min=f.max=null)}
let te=e.tzDate||(u=>new Date(ze(u/S))),j=e.fmtDate||ts,st=S==1?nh(te):ih(te),xe=sa(te,ia(S==1?th:rh,j)),ne=aa(te,la(lh,j)),fe=[],Z=o.legend=De({},ch,e.legend),
U=o.cursor=De({},gh,{drag:{y:r==2}},e.cursor),$e=Z.show,Qe=U.show,ke=Z.markers;Z.idxs=fe,ke.width=ee(ke.width),ke.dash=ee(ke.dash),ke.stroke=ee(ke.stroke),ke.fill=
ee(ke.fill);let le,Pt,ft,Ce=[],Ft=[],qt,wt=!1,Xt={};if(Z.live){let u=k[1]?k[1].values:null;wt=u!=null,qt=wt?u(o,1,0):{_:0};for(let f in qt)Xt[f]=Ki}if($e)if(le=
Dt("table",df,c),ft=Dt("tbody",null,le),Z.mount(o,le),wt){Pt=Dt("thead",null,le,ft);let u=Dt("tr",null,Pt);Dt("th",null,u);for(var Nn in qt)Dt("th",Il,u).textContent=
Nn}else gt(le,mf),Z.live&&gt(le,pf);let Dn={show:!0},vo={show:!1};function Go(u,f){if(f==0&&(wt||!Z.live||r==2))return so;let m=[],v=Dt("tr",gf,ft,ft.childNodes[f]);
gt(v,u.class),u.show||gt(v,Cn);let y=Dt("th",null,v);if(ke.show){let P=Tt(vf,y);if(f>0){let R=ke.width(o,f);R&&(P.style.border=R+"px "+ke.dash(o,f)+" "+ke.stroke(
o,f)),P.style.background=ke.fill(o,f)}}let M=Tt(Il,y);u.label instanceof HTMLElement?M.appendChild(u.label):M.textContent=u.label,f>0&&(ke.show||(M.style.color=
u.width>0?ke.stroke(o,f):ke.fill(o,f)),Ze("click",y,P=>{if(U._lock)return;mn(P);let R=k.indexOf(u);if((P.ctrlKey||P.metaKey)!=Z.isolate){let $=k.some((I,H)=>H>0&&
H!=R&&I.show);k.forEach((I,H)=>{H>0&&Ot(H,$?H==R?Dn:vo:Dn,!0,Re.setSeries)})}else Ot(R,{show:!u.show},!0,Re.setSeries)},!1),Fn&&Ze(Vl,y,P=>{U._lock||(mn(P),Ot(k.
indexOf(u),Jn,!0,Re.setSeries))},!1));for(var E in qt){let P=Dt("td",bf,v);P.textContent="--",m.push(P)}return[v,m]}let cn=new Map;function Ze(u,f,m,v=!0){let y=cn.
get(f)||{},M=U.bind[u](o,f,m,v);M&&(Tn(u,f,y[u]=M),cn.set(f,y))}function $n(u,f,m){let v=cn.get(f)||{};for(let y in v)(u==null||y==u)&&(Oi(y,f,v[y]),delete v[y]);
u==null&&cn.delete(f)}let Yt=0,fn=0,Q=0,F=0,ge=0,Ie=0,In=ge,hn=Ie,Ht=Q,dn=F,ht=0,xt=0,lt=0,At=0;o.bbox={};let Kr=!1,Uo=!1,zn=!1,pn=!1,Bo=!1,kt=!1;function Jr(u,f,m){
(m||u!=o.width||f!=o.height)&&ks(u,f),Gn(!1),zn=!0,Uo=!0,Un()}function ks(u,f){o.width=Yt=Q=u,o.height=fn=F=f,ge=Ie=0,sc(),lc();let m=o.bbox;ht=m.left=Sn(ge*se,
.5),xt=m.top=Sn(Ie*se,.5),lt=m.width=Sn(Q*se,.5),At=m.height=Sn(F*se,.5)}let oc=3;function rc(){let u=!1,f=0;for(;!u;){f++;let m=gc(f),v=vc(f);u=f==oc||m&&v,u||
(ks(o.width,o.height),Uo=!0)}}function ic({width:u,height:f}){Jr(u,f)}o.setSize=ic;function sc(){let u=!1,f=!1,m=!1,v=!1;T.forEach((y,M)=>{if(y.show&&y._show){let{
side:E,_size:P}=y,R=E%2,$=y.label!=null?y.labelSize:0,I=P+$;I>0&&(R?(Q-=I,E==3?(ge+=I,v=!0):m=!0):(F-=I,E==0?(Ie+=I,u=!0):f=!0))}}),gn[0]=u,gn[1]=m,gn[2]=f,gn[3]=
v,Q-=en[1]+en[3],ge+=en[3],F-=en[2]+en[0],Ie+=en[0]}function lc(){let u=ge+Q,f=Ie+F,m=ge,v=Ie;function y(M,E){switch(M){case 1:return u+=E,u-E;case 2:return f+=
E,f-E;case 3:return m-=E,m+E;case 0:return v-=E,v+E}}T.forEach((M,E)=>{if(M.show&&M._show){let P=M.side;M._pos=y(P,M._size),M.label!=null&&(M._lpos=y(P,M.labelSize))}})}
if(U.dataIdx==null){let u=U.hover,f=u.skip=new Set(u.skip??[]);f.add(void 0);let m=u.prox=ee(u.prox),v=u.bias??=0;U.dataIdx=(y,M,E,P)=>{if(M==0)return E;let R=E,
$=m(y,M,E,P)??pe,I=$>=0&&$<pe,H=L.ori==0?Q:F,K=U.left,ie=t[0],oe=t[M];if(f.has(oe[E])){R=null;let X=null,Y=null,B;if(v==0||v==-1)for(B=E;X==null&&B-- >0;)f.has(
oe[B])||(X=B);if(v==0||v==1)for(B=E;Y==null&&B++<oe.length;)f.has(oe[B])||(Y=B);if(X!=null||Y!=null)if(I){let _e=X==null?-1/0:z(ie[X],L,H,0),Ee=Y==null?1/0:z(ie[Y],
L,H,0),Ue=K-_e,he=Ee-K;Ue<=he?Ue<=$&&(R=X):he<=$&&(R=Y)}else R=Y==null?X:X==null?Y:E-X<=Y-E?X:Y}else I&&Fe(K-z(ie[E],L,H,0))>$&&(R=null);return R}}let mn=u=>{U.
event=u};U.idxs=fe,U._lock=!1;let Je=U.points;Je.show=ee(Je.show),Je.size=ee(Je.size),Je.stroke=ee(Je.stroke),Je.width=ee(Je.width),Je.fill=ee(Je.fill);let Vt=o.
focus=De({},e.focus||{alpha:.3},U.focus),Fn=Vt.prox>=0,Hn=Fn&&Je.one,St=[],Vn=[],On=[];function Ss(u,f){let m=Je.show(o,f);if(m instanceof HTMLElement)return gt(
m,hf),gt(m,u.class),Bt(m,-10,-10,Q,F),_.insertBefore(m,St[f]),m}function Ms(u,f){if(r==1||f>0){let m=r==1&&C[u.scale].time,v=u.value;u.value=m?ta(v)?aa(te,la(v,
j)):v||ne:v||Ch,u.label=u.label||(m?bh:vh)}if(Hn||f>0){u.width=u.width==null?1:u.width,u.paths=u.paths||Vh||Af,u.fillTo=ee(u.fillTo||Rh),u.pxAlign=+re(u.pxAlign,
w),u.pxRound=va(u.pxAlign),u.stroke=ee(u.stroke||null),u.fill=ee(u.fill||null),u._stroke=u._fill=u._paths=u._focus=null;let m=Th(nt(1,u.width),1),v=u.points=De(
{},{size:m,width:nt(1,m*.2),stroke:u.stroke,space:m*2,paths:Oh,_stroke:null,_fill:null},u.points);v.show=ee(v.show),v.filter=ee(v.filter),v.fill=ee(v.fill),v.stroke=
ee(v.stroke),v.paths=ee(v.paths),v.pxAlign=u.pxAlign}if($e){let m=Go(u,f);Ce.splice(f,0,m[0]),Ft.splice(f,0,m[1]),Z.values.push(null)}if(Qe){fe.splice(f,0,null);
let m=null;Hn?f==0&&(m=Ss(u,f)):f>0&&(m=Ss(u,f)),St.splice(f,0,m),Vn.splice(f,0,0),On.splice(f,0,0)}Ge("addSeries",f)}function ac(u,f){f=f??k.length,u=r==1?qi(u,
f,ca,ma):qi(u,f,{},pa),k.splice(f,0,u),Ms(k[f],f)}o.addSeries=ac;function uc(u){if(k.splice(u,1),$e){Z.values.splice(u,1),Ft.splice(u,1);let f=Ce.splice(u,1)[0];
$n(null,f.firstChild),f.remove()}Qe&&(fe.splice(u,1),St.splice(u,1)[0].remove(),Vn.splice(u,1),On.splice(u,1)),Ge("delSeries",u)}o.delSeries=uc;let gn=[!1,!1,!1,
!1];function cc(u,f){if(u._show=u.show,u.show){let m=u.side%2,v=C[u.scale];v==null&&(u.scale=m?k[1].scale:A,v=C[u.scale]);let y=v.time;u.size=ee(u.size),u.space=
ee(u.space),u.rotate=ee(u.rotate),ln(u.incrs)&&u.incrs.forEach(E=>{!an.has(E)&&an.set(E,Aa(E))}),u.incrs=ee(u.incrs||(v.distr==2?Zf:y?S==1?eh:oh:Mn)),u.splits=ee(
u.splits||(y&&v.distr==1?st:v.distr==3?Gi:v.distr==4?wh:yh)),u.stroke=ee(u.stroke),u.grid.stroke=ee(u.grid.stroke),u.ticks.stroke=ee(u.ticks.stroke),u.border.stroke=
ee(u.border.stroke);let M=u.values;u.values=ln(M)&&!ln(M[0])?ee(M):y?ln(M)?sa(te,ia(M,j)):ta(M)?sh(te,M):M||xe:M||_h,u.filter=ee(u.filter||(v.distr>=3&&v.log==10?
Sh:v.distr==3&&v.log==2?Mh:Ea)),u.font=wa(u.font),u.labelFont=wa(u.labelFont),u._size=u.size(o,null,f,0),u._space=u._rotate=u._incrs=u._found=u._splits=u._values=
null,u._size>0&&(gn[f]=!0,u._el=Tt(af,d))}}function bo(u,f,m,v){let[y,M,E,P]=m,R=f%2,$=0;return R==0&&(P||M)&&($=f==0&&!y||f==2&&!E?ze(ua.size/3):0),R==1&&(y||E)&&
($=f==1&&!M||f==3&&!P?ze(ha.size/2):0),$}let Cs=o.padding=(e.padding||[bo,bo,bo,bo]).map(u=>ee(re(u,bo))),en=o._padding=Cs.map((u,f)=>u(o,f,gn,0)),Ye,He=null,Ve=null,
jo=r==1?k[0].idxs:null,Rt=null,_o=!1;function Ts(u,f){if(t=u??[],o.data=o._data=t,r==2){Ye=0;for(let m=1;m<k.length;m++)Ye+=t[m][0].length}else{t.length==0&&(o.
data=o._data=t=[[]]),Rt=t[0],Ye=Rt.length;let m=t;if(J==2){m=t.slice();let v=m[0]=Array(Ye);for(let y=0;y<Ye;y++)v[y]=y}o._data=t=m}if(Gn(!0),Ge("setData"),J==2&&
(zn=!0),f!==!1){let m=L;m.auto(o,_o)?Qr():nn(A,m.min,m.max),pn=pn||U.left>=0,kt=!0,Un()}}o.setData=Ts;function Qr(){_o=!0;let u,f;r==1&&(Ye>0?(He=jo[0]=0,Ve=jo[1]=
Ye-1,u=t[0][He],f=t[0][Ve],J==2?(u=He,f=Ve):u==f&&(J==3?[u,f]=Lr(u,u,L.log,!1):J==4?[u,f]=Qi(u,u,L.log,!1):L.time?f=u+ze(86400/S):[u,f]=Pr(u,f,Zi,!0))):(He=jo[0]=
u=null,Ve=jo[1]=f=null)),nn(A,u,f)}let qo,Wn,Zr,Xr,ei,ti,ni,oi,ri,at;function Es(u,f,m,v,y,M){u??=Fl,m??=es,v??="butt",y??=Fl,M??="round",u!=qo&&(p.strokeStyle=
qo=u),y!=Wn&&(p.fillStyle=Wn=y),f!=Zr&&(p.lineWidth=Zr=f),M!=ei&&(p.lineJoin=ei=M),v!=ti&&(p.lineCap=ti=v),m!=Xr&&p.setLineDash(Xr=m)}function Ps(u,f,m,v){f!=Wn&&
(p.fillStyle=Wn=f),u!=ni&&(p.font=ni=u),m!=oi&&(p.textAlign=oi=m),v!=ri&&(p.textBaseline=ri=v)}function ii(u,f,m,v,y=0){if(v.length>0&&u.auto(o,_o)&&(f==null||f.
min==null)){let M=re(He,0),E=re(Ve,v.length-1),P=m.min==null?Sf(v,M,E,y,u.distr==3):[m.min,m.max];u.min=It(u.min,m.min=P[0]),u.max=nt(u.max,m.max=P[1])}}let As={
min:null,max:null};function fc(){for(let v in C){let y=C[v];G[v]==null&&(y.min==null||G[A]!=null&&y.auto(o,_o))&&(G[v]=As)}for(let v in C){let y=C[v];G[v]==null&&
y.from!=null&&G[y.from]!=null&&(G[v]=As)}G[A]!=null&&Gn(!0);let u={};for(let v in G){let y=G[v];if(y!=null){let M=u[v]=lo(C[v],Nf);if(y.min!=null)De(M,y);else if(v!=
A||r==2)if(Ye==0&&M.from==null){let E=M.range(o,null,null,v);M.min=E[0],M.max=E[1]}else M.min=pe,M.max=-pe}}if(Ye>0){k.forEach((v,y)=>{if(r==1){let M=v.scale,E=G[M];
if(E==null)return;let P=u[M];if(y==0){let R=P.range(o,P.min,P.max,M);P.min=R[0],P.max=R[1],He=$t(P.min,t[0]),Ve=$t(P.max,t[0]),Ve-He>1&&(t[0][He]<P.min&&He++,t[0][Ve]>
P.max&&Ve--),v.min=Rt[He],v.max=Rt[Ve]}else v.show&&v.auto&&ii(P,E,v,t[y],v.sorted);v.idxs[0]=He,v.idxs[1]=Ve}else if(y>0&&v.show&&v.auto){let[M,E]=v.facets,P=M.
scale,R=E.scale,[$,I]=t[y],H=u[P],K=u[R];H!=null&&ii(H,G[P],M,$,M.sorted),K!=null&&ii(K,G[R],E,I,E.sorted),v.min=E.min,v.max=E.max}});for(let v in u){let y=u[v],
M=G[v];if(y.from==null&&(M==null||M.min==null)){let E=y.range(o,y.min==pe?null:y.min,y.max==-pe?null:y.max,v);y.min=E[0],y.max=E[1]}}}for(let v in u){let y=u[v];
if(y.from!=null){let M=u[y.from];if(M.min==null)y.min=y.max=null;else{let E=y.range(o,M.min,M.max,v);y.min=E[0],y.max=E[1]}}}let f={},m=!1;for(let v in u){let y=u[v],
M=C[v];if(M.min!=y.min||M.max!=y.max){M.min=y.min,M.max=y.max;let E=M.distr;M._min=E==3?Qt(M.min):E==4?Di(M.min,M.asinh):E==100?M.fwd(M.min):M.min,M._max=E==3?Qt(
M.max):E==4?Di(M.max,M.asinh):E==100?M.fwd(M.max):M.max,f[v]=m=!0}}if(m){k.forEach((v,y)=>{r==2?y>0&&f.y&&(v._paths=null):f[v.scale]&&(v._paths=null)});for(let v in f)
zn=!0,Ge("setScale",v);Qe&&U.left>=0&&(pn=kt=!0)}for(let v in G)G[v]=null}function hc(u){let f=Wi(He-1,0,Ye-1),m=Wi(Ve+1,0,Ye-1);for(;u[f]==null&&f>0;)f--;for(;u[m]==
null&&m<Ye-1;)m++;return[f,m]}function dc(){if(Ye>0){let u=k.some(f=>f._focus)&&at!=Vt.alpha;u&&(p.globalAlpha=at=Vt.alpha),k.forEach((f,m)=>{if(m>0&&f.show&&(Rs(
m,!1),Rs(m,!0),f._paths==null)){let v=at;at!=f.alpha&&(p.globalAlpha=at=f.alpha);let y=r==2?[0,t[m][0].length-1]:hc(t[m]);f._paths=f.paths(o,m,y[0],y[1]),at!=v&&
(p.globalAlpha=at=v)}}),k.forEach((f,m)=>{if(m>0&&f.show){let v=at;at!=f.alpha&&(p.globalAlpha=at=f.alpha),f._paths!=null&&Ls(m,!1);{let y=f._paths!=null?f._paths.
gaps:null,M=f.points.show(o,m,He,Ve,y),E=f.points.filter(o,m,M,y);(M||E)&&(f.points._paths=f.points.paths(o,m,He,Ve,E),Ls(m,!0))}at!=v&&(p.globalAlpha=at=v),Ge(
"drawSeries",m)}}),u&&(p.globalAlpha=at=1)}}function Rs(u,f){let m=f?k[u].points:k[u];m._stroke=m.stroke(o,u),m._fill=m.fill(o,u)}function Ls(u,f){let m=f?k[u].
points:k[u],{stroke:v,fill:y,clip:M,flags:E,_stroke:P=m._stroke,_fill:R=m._fill,_width:$=m.width}=m._paths;$=me($*se,3);let I=null,H=$%2/2;f&&R==null&&(R=$>0?"#\
fff":P);let K=m.pxAlign==1&&H>0;if(K&&p.translate(H,H),!f){let ie=ht-$/2,oe=xt-$/2,X=lt+$,Y=At+$;I=new Path2D,I.rect(ie,oe,X,Y)}f?si(P,$,m.dash,m.cap,R,v,y,E,M):
pc(u,P,$,m.dash,m.cap,R,v,y,E,I,M),K&&p.translate(-H,-H)}function pc(u,f,m,v,y,M,E,P,R,$,I){let H=!1;R!=0&&D.forEach((K,ie)=>{if(K.series[0]==u){let oe=k[K.series[1]],
X=t[K.series[1]],Y=(oe._paths||Io).band;ln(Y)&&(Y=K.dir==1?Y[0]:Y[1]);let B,_e=null;oe.show&&Y&&Cf(X,He,Ve)?(_e=K.fill(o,ie)||M,B=oe._paths.clip):Y=null,si(f,m,
v,y,_e,E,P,R,$,I,B,Y),H=!0}}),H||si(f,m,v,y,M,E,P,R,$,I)}let Ns=ao|Bi;function si(u,f,m,v,y,M,E,P,R,$,I,H){Es(u,f,m,v,y),(R||$||H)&&(p.save(),R&&p.clip(R),$&&p.
clip($)),H?(P&Ns)==Ns?(p.clip(H),I&&p.clip(I),Ko(y,E),Yo(u,M,f)):P&Bi?(Ko(y,E),p.clip(H),Yo(u,M,f)):P&ao&&(p.save(),p.clip(H),I&&p.clip(I),Ko(y,E),p.restore(),Yo(
u,M,f)):(Ko(y,E),Yo(u,M,f)),(R||$||H)&&p.restore()}function Yo(u,f,m){m>0&&(f instanceof Map?f.forEach((v,y)=>{p.strokeStyle=qo=y,p.stroke(v)}):f!=null&&u&&p.stroke(
f))}function Ko(u,f){f instanceof Map?f.forEach((m,v)=>{p.fillStyle=Wn=v,p.fill(m)}):f!=null&&u&&p.fill(f)}function mc(u,f,m,v){let y=T[u],M;if(v<=0)M=[0,0];else{
let E=y._space=y.space(o,u,f,m,v),P=y._incrs=y.incrs(o,u,f,m,v,E);M=qh(f,m,P,v,E)}return y._found=M}function li(u,f,m,v,y,M,E,P,R,$){let I=E%2/2;w==1&&p.translate(
I,I),Es(P,E,R,$,P),p.beginPath();let H,K,ie,oe,X=y+(v==0||v==3?-M:M);m==0?(K=y,oe=X):(H=y,ie=X);for(let Y=0;Y<u.length;Y++)f[Y]!=null&&(m==0?H=ie=u[Y]:K=oe=u[Y],
p.moveTo(H,K),p.lineTo(ie,oe));p.stroke(),w==1&&p.translate(-I,-I)}function gc(u){let f=!0;return T.forEach((m,v)=>{if(!m.show)return;let y=C[m.scale];if(y.min==
null){m._show&&(f=!1,m._show=!1,Gn(!1));return}else m._show||(f=!1,m._show=!0,Gn(!1));let M=m.side,E=M%2,{min:P,max:R}=y,[$,I]=mc(v,P,R,E==0?Q:F);if(I==0)return;
let H=y.distr==2,K=m._splits=m.splits(o,v,P,R,$,I,H),ie=y.distr==2?K.map(B=>Rt[B]):K,oe=y.distr==2?Rt[K[1]]-Rt[K[0]]:$,X=m._values=m.values(o,m.filter(o,ie,v,I,
oe),v,I,oe);m._rotate=M==2?m.rotate(o,X,v,I):0;let Y=m._size;m._size=Et(m.size(o,X,v,u)),Y!=null&&m._size!=Y&&(f=!1)}),f}function vc(u){let f=!0;return Cs.forEach(
(m,v)=>{let y=m(o,v,gn,u);y!=en[v]&&(f=!1),en[v]=y}),f}function bc(){for(let u=0;u<T.length;u++){let f=T[u];if(!f.show||!f._show)continue;let m=f.side,v=m%2,y,M,
E=f.stroke(o,u),P=m==0||m==3?-1:1,[R,$]=f._found;if(f.label!=null){let et=f.labelGap*P,mt=ze((f._lpos+et)*se);Ps(f.labelFont[0],E,"center",m==2?"top":zl),p.save(),
v==1?(y=M=0,p.translate(mt,ze(xt+At/2)),p.rotate((m==3?-Tr:Tr)/2)):(y=ze(ht+lt/2),M=mt);let _n=Ca(f.label)?f.label(o,u,R,$):f.label;p.fillText(_n,y,M),p.restore()}
if($==0)continue;let I=C[f.scale],H=v==0?lt:At,K=v==0?ht:xt,ie=f._splits,oe=I.distr==2?ie.map(et=>Rt[et]):ie,X=I.distr==2?Rt[ie[1]]-Rt[ie[0]]:R,Y=f.ticks,B=f.border,
_e=Y.show?Y.size:0,Ee=ze(_e*se),Ue=ze((f.alignTo==2?f._size-_e-f.gap:f.gap)*se),he=f._rotate*-Tr/180,Pe=x(f._pos*se),dt=(Ee+Ue)*P,Xe=Pe+dt;M=v==0?Xe:0,y=v==1?Xe:
0;let Mt=f.font[0],Lt=f.align==1?no:f.align==2?Ri:he>0?no:he<0?Ri:v==0?"center":m==3?Ri:no,Gt=he||v==1?"middle":m==2?"top":zl;Ps(Mt,E,Lt,Gt);let pt=f.font[1]*f.
lineGap,Ct=ie.map(et=>x(l(et,I,H,K))),Nt=f._values;for(let et=0;et<Nt.length;et++){let mt=Nt[et];if(mt!=null){v==0?y=Ct[et]:M=Ct[et],mt=""+mt;let _n=mt.indexOf(
`
`)==-1?[mt]:mt.split(/\n/gm);for(let tt=0;tt<_n.length;tt++){let Zs=_n[tt];he?(p.save(),p.translate(y,M+tt*pt),p.rotate(he),p.fillText(Zs,0,0),p.restore()):p.fillText(
Zs,y,M+tt*pt)}}}Y.show&&li(Ct,Y.filter(o,oe,u,$,X),v,m,Pe,Ee,me(Y.width*se,3),Y.stroke(o,u),Y.dash,Y.cap);let Ut=f.grid;Ut.show&&li(Ct,Ut.filter(o,oe,u,$,X),v,v==
0?2:1,v==0?xt:ht,v==0?At:lt,me(Ut.width*se,3),Ut.stroke(o,u),Ut.dash,Ut.cap),B.show&&li([Pe],[1],v==0?1:0,v==0?1:2,v==1?xt:ht,v==1?At:lt,me(B.width*se,3),B.stroke(
o,u),B.dash,B.cap)}Ge("drawAxes")}function Gn(u){k.forEach((f,m)=>{m>0&&(f._paths=null,u&&(r==1?(f.min=null,f.max=null):f.facets.forEach(v=>{v.min=null,v.max=null})))})}
let Jo=!1,ai=!1,yo=[];function _c(){ai=!1;for(let u=0;u<yo.length;u++)Ge(...yo[u]);yo.length=0}function Un(){Jo||(Vf(Ds),Jo=!0)}function yc(u,f=!1){Jo=!0,ai=f,u(
o),Ds(),f&&yo.length>0&&queueMicrotask(_c)}o.batch=yc;function Ds(){if(Kr&&(fc(),Kr=!1),zn&&(rc(),zn=!1),Uo){if(we(b,no,ge),we(b,"top",Ie),we(b,Lo,Q),we(b,No,F),
we(_,no,ge),we(_,"top",Ie),we(_,Lo,Q),we(_,No,F),we(d,Lo,Yt),we(d,No,fn),h.width=ze(Yt*se),h.height=ze(fn*se),T.forEach(({_el:u,_show:f,_size:m,_pos:v,side:y})=>{
if(u!=null)if(f){let M=y===3||y===0?m:0,E=y%2==1;we(u,E?"left":"top",v-M),we(u,E?"width":"height",m),we(u,E?"top":"left",E?Ie:ge),we(u,E?"height":"width",E?F:Q),
Vi(u,Cn)}else gt(u,Cn)}),qo=Wn=Zr=ei=ti=ni=oi=ri=Xr=null,at=1,ko(!0),ge!=In||Ie!=hn||Q!=Ht||F!=dn){Gn(!1);let u=Q/Ht,f=F/dn;if(Qe&&!pn&&U.left>=0){U.left*=u,U.top*=
f,Bn&&Bt(Bn,ze(U.left),0,Q,F),jn&&Bt(jn,0,ze(U.top),Q,F);for(let m=0;m<St.length;m++){let v=St[m];v!=null&&(Vn[m]*=u,On[m]*=f,Bt(v,Et(Vn[m]),Et(On[m]),Q,F))}}if(be.
show&&!Bo&&be.left>=0&&be.width>0){be.left*=u,be.width*=u,be.top*=f,be.height*=f;for(let m in pi)we(Kn,m,be[m])}In=ge,hn=Ie,Ht=Q,dn=F}Ge("setSize"),Uo=!1}Yt>0&&
fn>0&&(p.clearRect(0,0,h.width,h.height),Ge("drawClear"),N.forEach(u=>u()),Ge("draw")),be.show&&Bo&&(Qo(be),Bo=!1),Qe&&pn&&(bn(null,!0,!1),pn=!1),Z.show&&Z.live&&
kt&&(hi(),kt=!1),a||(a=!0,o.status=1,Ge("ready")),_o=!1,Jo=!1}o.redraw=(u,f)=>{zn=f||!1,u!==!1?nn(A,L.min,L.max):Un()};function ui(u,f){let m=C[u];if(m.from==null){
if(Ye==0){let v=m.range(o,f.min,f.max,u);f.min=v[0],f.max=v[1]}if(f.min>f.max){let v=f.min;f.min=f.max,f.max=v}if(Ye>1&&f.min!=null&&f.max!=null&&f.max-f.min<1e-16)
return;u==A&&m.distr==2&&Ye>0&&(f.min=$t(f.min,t[0]),f.max=$t(f.max,t[0]),f.min==f.max&&f.max++),G[u]=f,Kr=!0,Un()}}o.setScale=ui;let ci,fi,Bn,jn,$s,Is,qn,Yn,zs,
Fs,ve,Se,tn=!1,Ke=U.drag,Oe=Ke.x,We=Ke.y;Qe&&(U.x&&(ci=Tt(cf,_)),U.y&&(fi=Tt(ff,_)),L.ori==0?(Bn=ci,jn=fi):(Bn=fi,jn=ci),ve=U.left,Se=U.top);let be=o.select=De(
{show:!0,over:!0,left:0,width:0,top:0,height:0},e.select),Kn=be.show?Tt(uf,be.over?_:b):null;function Qo(u,f){if(be.show){for(let m in u)be[m]=u[m],m in pi&&we(
Kn,m,u[m]);f!==!1&&Ge("setSelect")}}o.setSelect=Qo;function wc(u){if(k[u].show)$e&&Vi(Ce[u],Cn);else if($e&&gt(Ce[u],Cn),Qe){let m=Hn?St[0]:St[u];m!=null&&Bt(m,
-10,-10,Q,F)}}function nn(u,f,m){ui(u,{min:f,max:m})}function Ot(u,f,m,v){f.focus!=null&&Cc(u),f.show!=null&&k.forEach((y,M)=>{M>0&&(u==M||u==null)&&(y.show=f.show,
wc(M),r==2?(nn(y.facets[0].scale,null,null),nn(y.facets[1].scale,null,null)):nn(y.scale,null,null),Un())}),m!==!1&&Ge("setSeries",u,f),v&&So("setSeries",o,u,f)}
o.setSeries=Ot;function xc(u,f){De(D[u],f)}function kc(u,f){u.fill=ee(u.fill||null),u.dir=re(u.dir,-1),f=f??D.length,D.splice(f,0,u)}function Sc(u){u==null?D.length=
0:D.splice(u,1)}o.addBand=kc,o.setBand=xc,o.delBand=Sc;function Mc(u,f){k[u].alpha=f,Qe&&St[u]!=null&&(St[u].style.opacity=f),$e&&Ce[u]&&(Ce[u].style.opacity=f)}
let Kt,on,vn,Jn={focus:!0};function Cc(u){if(u!=vn){let f=u==null,m=Vt.alpha!=1;k.forEach((v,y)=>{if(r==1||y>0){let M=f||y==0||y==u;v._focus=f?null:M,m&&Mc(y,M?
1:Vt.alpha)}}),vn=u,m&&Un()}}$e&&Fn&&Ze(Ol,le,u=>{U._lock||(mn(u),vn!=null&&Ot(null,Jn,!0,Re.setSeries))});function Wt(u,f,m){let v=C[f];m&&(u=u/se-(v.ori==1?Ie:
ge));let y=Q;v.ori==1&&(y=F,u=y-u),v.dir==-1&&(u=y-u);let M=v._min,E=v._max,P=u/y,R=M+(E-M)*P,$=v.distr;return $==3?io(10,R):$==4?Ef(R,v.asinh):$==100?v.bwd(R):
R}function Tc(u,f){let m=Wt(u,A,f);return $t(m,t[0],He,Ve)}o.valToIdx=u=>$t(u,t[0]),o.posToIdx=Tc,o.posToVal=Wt,o.valToPos=(u,f,m)=>C[f].ori==0?i(u,C[f],m?lt:Q,
m?ht:0):s(u,C[f],m?At:F,m?xt:0),o.setCursor=(u,f,m)=>{ve=u.left,Se=u.top,bn(null,f,m)};function Hs(u,f){we(Kn,no,be.left=u),we(Kn,Lo,be.width=f)}function Vs(u,f){
we(Kn,"top",be.top=u),we(Kn,No,be.height=f)}let wo=L.ori==0?Hs:Vs,xo=L.ori==1?Hs:Vs;function Ec(){if($e&&Z.live)for(let u=r==2?1:0;u<k.length;u++){if(u==0&&wt)continue;
let f=Z.values[u],m=0;for(let v in f)Ft[u][m++].firstChild.nodeValue=f[v]}}function hi(u,f){if(u!=null&&(u.idxs?u.idxs.forEach((m,v)=>{fe[v]=m}):Lf(u.idx)||fe.fill(
u.idx),Z.idx=fe[0]),$e&&Z.live){for(let m=0;m<k.length;m++)(m>0||r==1&&!wt)&&Pc(m,fe[m]);Ec()}kt=!1,f!==!1&&Ge("setLegend")}o.setLegend=hi;function Pc(u,f){let m=k[u],
v=u==0&&J==2?Rt:t[u],y;wt?y=m.values(o,u,f)??Xt:(y=m.value(o,f==null?null:v[f],u,f),y=y==null?Xt:{_:y}),Z.values[u]=y}function bn(u,f,m){zs=ve,Fs=Se,[ve,Se]=U.move(
o,ve,Se),U.left=ve,U.top=Se,Qe&&(Bn&&Bt(Bn,ze(ve),0,Q,F),jn&&Bt(jn,0,ze(Se),Q,F));let v,y=He>Ve;Kt=pe,on=null;let M=L.ori==0?Q:F,E=L.ori==1?Q:F;if(ve<0||Ye==0||
y){v=U.idx=null;for(let P=0;P<k.length;P++){let R=St[P];R!=null&&Bt(R,-10,-10,Q,F)}Fn&&Ot(null,Jn,!0,u==null&&Re.setSeries),Z.live&&(fe.fill(v),kt=!0)}else{let P,
R,$;r==1&&(P=L.ori==0?ve:Se,R=Wt(P,A),v=U.idx=$t(R,t[0],He,Ve),$=z(t[0][v],L,M,0));let I=-10,H=-10,K=0,ie=0,oe=!0,X="",Y="";for(let B=r==2?1:0;B<k.length;B++){let _e=k[B],
Ee=fe[B],Ue=Ee==null?null:r==1?t[B][Ee]:t[B][1][Ee],he=U.dataIdx(o,B,v,R),Pe=he==null?null:r==1?t[B][he]:t[B][1][he];if(kt=kt||Pe!=Ue||he!=Ee,fe[B]=he,B>0&&_e.show){
let dt=he==null?-10:he==v?$:z(r==1?t[0][he]:t[B][0][he],L,M,0),Xe=Pe==null?-10:q(Pe,r==1?C[_e.scale]:C[_e.facets[1].scale],E,0);if(Fn&&Pe!=null){let Mt=L.ori==1?
ve:Se,Lt=Fe(Vt.dist(o,B,he,Xe,Mt));if(Lt<Kt){let Gt=Vt.bias;if(Gt!=0){let pt=Wt(Mt,_e.scale),Ct=Pe>=0?1:-1,Nt=pt>=0?1:-1;Nt==Ct&&(Nt==1?Gt==1?Pe>=pt:Pe<=pt:Gt==
1?Pe<=pt:Pe>=pt)&&(Kt=Lt,on=B)}else Kt=Lt,on=B}}if(kt||Hn){let Mt,Lt;L.ori==0?(Mt=dt,Lt=Xe):(Mt=Xe,Lt=dt);let Gt,pt,Ct,Nt,Ut,et,mt=!0,_n=Je.bbox;if(_n!=null){mt=
!1;let tt=_n(o,B);Ct=tt.left,Nt=tt.top,Gt=tt.width,pt=tt.height}else Ct=Mt,Nt=Lt,Gt=pt=Je.size(o,B);if(et=Je.fill(o,B),Ut=Je.stroke(o,B),Hn)B==on&&Kt<=Vt.prox&&
(I=Ct,H=Nt,K=Gt,ie=pt,oe=mt,X=et,Y=Ut);else{let tt=St[B];tt!=null&&(Vn[B]=Ct,On[B]=Nt,Yl(tt,Gt,pt,mt),jl(tt,et,Ut),Bt(tt,Et(Ct),Et(Nt),Q,F))}}}}if(Hn){let B=Vt.
prox,_e=vn==null?Kt<=B:Kt>B||on!=vn;if(kt||_e){let Ee=St[0];Ee!=null&&(Vn[0]=I,On[0]=H,Yl(Ee,K,ie,oe),jl(Ee,X,Y),Bt(Ee,Et(I),Et(H),Q,F))}}}if(be.show&&tn)if(u!=
null){let[P,R]=Re.scales,[$,I]=Re.match,[H,K]=u.cursor.sync.scales,ie=u.cursor.drag;if(Oe=ie._x,We=ie._y,Oe||We){let{left:oe,top:X,width:Y,height:B}=u.select,_e=u.
scales[H].ori,Ee=u.posToVal,Ue,he,Pe,dt,Xe,Mt=P!=null&&$(P,H),Lt=R!=null&&I(R,K);Mt&&Oe?(_e==0?(Ue=oe,he=Y):(Ue=X,he=B),Pe=C[P],dt=z(Ee(Ue,H),Pe,M,0),Xe=z(Ee(Ue+
he,H),Pe,M,0),wo(It(dt,Xe),Fe(Xe-dt))):wo(0,M),Lt&&We?(_e==1?(Ue=oe,he=Y):(Ue=X,he=B),Pe=C[R],dt=q(Ee(Ue,K),Pe,E,0),Xe=q(Ee(Ue+he,K),Pe,E,0),xo(It(dt,Xe),Fe(Xe-
dt))):xo(0,E)}else mi()}else{let P=Fe(zs-$s),R=Fe(Fs-Is);if(L.ori==1){let K=P;P=R,R=K}Oe=Ke.x&&P>=Ke.dist,We=Ke.y&&R>=Ke.dist;let $=Ke.uni;$!=null?Oe&&We&&(Oe=P>=
$,We=R>=$,!Oe&&!We&&(R>P?We=!0:Oe=!0)):Ke.x&&Ke.y&&(Oe||We)&&(Oe=We=!0);let I,H;Oe&&(L.ori==0?(I=qn,H=ve):(I=Yn,H=Se),wo(It(I,H),Fe(H-I)),We||xo(0,E)),We&&(L.ori==
1?(I=qn,H=ve):(I=Yn,H=Se),xo(It(I,H),Fe(H-I)),Oe||wo(0,M)),!Oe&&!We&&(wo(0,0),xo(0,0))}if(Ke._x=Oe,Ke._y=We,u==null){if(m){if(Qs!=null){let[P,R]=Re.scales;Re.values[0]=
P!=null?Wt(L.ori==0?ve:Se,P):null,Re.values[1]=R!=null?Wt(L.ori==1?ve:Se,R):null}So(Li,o,ve,Se,Q,F,v)}if(Fn){let P=m&&Re.setSeries,R=Vt.prox;vn==null?Kt<=R&&Ot(
on,Jn,!0,P):Kt>R?Ot(null,Jn,!0,P):on!=vn&&Ot(on,Jn,!0,P)}}kt&&(Z.idx=v,hi()),f!==!1&&Ge("setCursor")}let rn=null;Object.defineProperty(o,"rect",{get(){return rn==
null&&ko(!1),rn}});function ko(u=!1){u?rn=null:(rn=_.getBoundingClientRect(),Ge("syncRect",rn))}function Os(u,f,m,v,y,M,E){U._lock||tn&&u!=null&&u.movementX==0&&
u.movementY==0||(di(u,f,m,v,y,M,E,!1,u!=null),u!=null?bn(null,!0,!0):bn(f,!0,!1))}function di(u,f,m,v,y,M,E,P,R){if(rn==null&&ko(!1),mn(u),u!=null)m=u.clientX-rn.
left,v=u.clientY-rn.top;else{if(m<0||v<0){ve=-10,Se=-10;return}let[$,I]=Re.scales,H=f.cursor.sync,[K,ie]=H.values,[oe,X]=H.scales,[Y,B]=Re.match,_e=f.axes[0].side%
2==1,Ee=L.ori==0?Q:F,Ue=L.ori==1?Q:F,he=_e?M:y,Pe=_e?y:M,dt=_e?v:m,Xe=_e?m:v;if(oe!=null?m=Y($,oe)?l(K,C[$],Ee,0):-10:m=Ee*(dt/he),X!=null?v=B(I,X)?l(ie,C[I],Ue,
0):-10:v=Ue*(Xe/Pe),L.ori==1){let Mt=m;m=v,v=Mt}}R&&(f==null||f.cursor.event.type==Li)&&((m<=1||m>=Q-1)&&(m=Sn(m,Q)),(v<=1||v>=F-1)&&(v=Sn(v,F))),P?($s=m,Is=v,[
qn,Yn]=U.move(o,m,v)):(ve=m,Se=v)}let pi={width:0,height:0,left:0,top:0};function mi(){Qo(pi,!1)}let Ws,Gs,Us,Bs;function js(u,f,m,v,y,M,E){tn=!0,Oe=We=Ke._x=Ke.
_y=!1,di(u,f,m,v,y,M,E,!0,!1),u!=null&&(Ze(Ni,Fi,qs,!1),So(Hl,o,qn,Yn,Q,F,null));let{left:P,top:R,width:$,height:I}=be;Ws=P,Gs=R,Us=$,Bs=I}function qs(u,f,m,v,y,M,E){
tn=Ke._x=Ke._y=!1,di(u,f,m,v,y,M,E,!1,!0);let{left:P,top:R,width:$,height:I}=be,H=$>0||I>0,K=Ws!=P||Gs!=R||Us!=$||Bs!=I;if(H&&K&&Qo(be),Ke.setScale&&H&&K){let ie=P,
oe=$,X=R,Y=I;if(L.ori==1&&(ie=R,oe=I,X=P,Y=$),Oe&&nn(A,Wt(ie,A),Wt(ie+oe,A)),We)for(let B in C){let _e=C[B];B!=A&&_e.from==null&&_e.min!=pe&&nn(B,Wt(X+Y,B),Wt(X,
B))}mi()}else U.lock&&(U._lock=!U._lock,bn(f,!0,u!=null));u!=null&&($n(Ni,Fi),So(Ni,o,ve,Se,Q,F,null))}function Ac(u,f,m,v,y,M,E){if(U._lock)return;mn(u);let P=tn;
if(tn){let R=!0,$=!0,I=10,H,K;L.ori==0?(H=Oe,K=We):(H=We,K=Oe),H&&K&&(R=ve<=I||ve>=Q-I,$=Se<=I||Se>=F-I),H&&R&&(ve=ve<qn?0:Q),K&&$&&(Se=Se<Yn?0:F),bn(null,!0,!0),
tn=!1}ve=-10,Se=-10,fe.fill(null),bn(null,!0,!0),P&&(tn=P)}function Ys(u,f,m,v,y,M,E){U._lock||(mn(u),Qr(),mi(),u!=null&&So(Wl,o,ve,Se,Q,F,null))}function Ks(){
T.forEach(Yh),Jr(o.width,o.height,!0)}Tn(Er,ro,Ks);let Qn={};Qn.mousedown=js,Qn.mousemove=Os,Qn.mouseup=qs,Qn.dblclick=Ys,Qn.setSeries=(u,f,m,v)=>{let y=Re.match[2];
m=y(o,f,m),m!=-1&&Ot(m,v,!0,!1)},Qe&&(Ze(Hl,_,js),Ze(Li,_,Os),Ze(Vl,_,u=>{mn(u),ko(!1)}),Ze(Ol,_,Ac),Ze(Wl,_,Ys),ji.add(o),o.syncRect=ko);let Zo=o.hooks=e.hooks||
{};function Ge(u,f,m){ai?yo.push([u,f,m]):u in Zo&&Zo[u].forEach(v=>{v.call(null,o,f,m)})}(e.plugins||[]).forEach(u=>{for(let f in u.hooks)Zo[f]=(Zo[f]||[]).concat(
u.hooks[f])});let Js=(u,f,m)=>m,Re=De({key:null,setSeries:!1,filters:{pub:Xl,sub:Xl},scales:[A,k[1]?k[1].scale:null],match:[ea,ea,Js],values:[null,null]},U.sync);
Re.match.length==2&&Re.match.push(Js),U.sync=Re;let Qs=Re.key,gi=Ja(Qs);function So(u,f,m,v,y,M,E){Re.filters.pub(u,f,m,v,y,M,E)&&gi.pub(u,f,m,v,y,M,E)}gi.sub(o);
function Rc(u,f,m,v,y,M,E){Re.filters.sub(u,f,m,v,y,M,E)&&Qn[u](null,f,m,v,y,M,E)}o.pub=Rc;function Lc(){gi.unsub(o),ji.delete(o),cn.clear(),Oi(Er,ro,Ks),c.remove(),
le?.remove(),Ge("destroy")}o.destroy=Lc;function vi(){Ge("init",e,t),Ts(t||e.data,!1),G[A]?ui(A,G[A]):Qr(),Bo=be.show&&(be.width>0||be.height>0),pn=kt=!0,Jr(e.width,
e.height)}return k.forEach(Ms),T.forEach(cc),n?n instanceof HTMLElement?(n.appendChild(c),vi()):n(o,vi):vi(),o}qe.assign=De;qe.fmtNum=Xi;qe.rangeNum=Pr;qe.rangeLog=
Lr;qe.rangeAsinh=Qi;qe.orient=Pn;qe.pxRatio=se;qe.join=Hf;qe.fmtDate=ts,qe.tzDate=Jf;qe.sync=Ja;{qe.addGap=Lh,qe.clipGaps=$r;let e=qe.paths={points:nu};e.linear=
ru,e.stepped=$h,e.bars=Ih,e.spline=Fh}function Fo(e,t,n){let o=(t-e)/Math.max(n,1),r=10**Math.floor(Math.log10(o)),i=([1,2,5].find(l=>l*r>=o)??10)*r,s=[];for(let l=Math.ceil(e/i);l*i<=t;++l)s.push(l*
i);return{at:s,resolution:i}}function uu(e,t){return t.curves.map(n=>n.node===null?"all":`node ${e.nodes[n.node]?.id}`)}function cu(e,t){let n=t.times.map((o,r)=>[o/1e9,...t.curves.map(i=>i.
values[r]??"")].join(","));return[["seconds",...uu(e,t)].join(","),...n,""].join(`
`)}var au=["#0072b2","#d55e00","#009e73","#cc79a7","#e69f00","#56b4e9","#000000"],An={width:720,height:360},jt={left:64,right:16,top:16,bottom:44};function fu(e,t,n,o){
let r=T=>o?Math.log10(T):T,i=t.curves.flatMap(T=>T.values).filter(T=>T!==null&&(!o||T>0)).map(r),s=i.reduce((T,C)=>Math.min(T,C),Number.POSITIVE_INFINITY),l=i.reduce(
(T,C)=>Math.max(T,C),Number.NEGATIVE_INFINITY),a=l-s||1,c=Math.max(e.end,1),h=An.width-jt.left-jt.right,p=An.height-jt.top-jt.bottom,d=T=>(jt.left+T/c*h).toFixed(
1),b=T=>(jt.top+(1-(T-s)/a)*p).toFixed(1),_=An.height-jt.bottom,w=[],x=Fo(s,l,5);for(let T of x.at)w.push(`<path d="M${jt.left} ${b(T)}h${h}" stroke="#ddd"/>`,`\
<text x="${jt.left-8}" y="${b(T)}" text-anchor="end" dominant-baseline="middle">${je(Number(o?(10**T).toPrecision(3):T.toPrecision(6)))}</text>`);let S=Fo(0,c,6);
for(let T of S.at)w.push(`<text x="${d(T)}" y="${_+18}" text-anchor="middle">${de(T,S.resolution)}</text>`);t.curves.forEach(({values:T},C)=>{let D=t.times.map(
(A,W)=>[A,T[W]]).filter(([,A])=>A!=null&&(!o||A>0)).map(([A,W])=>`${d(A)} ${b(r(W))}`);D.length>0&&w.push(`<path d="M${D.join("L")}" fill="none" stroke="${au[C%
au.length]}" stroke-width="1.5"><title>${uu(e,t)[C]}</title></path>`)});let k=T=>T.replaceAll("&","&amp;").replaceAll("<","&lt;");return w.push(`<path d="M${jt.
left} ${_}h${h}" stroke="#333"/>`,`<text x="${An.width/2}" y="${An.height-6}" text-anchor="middle">${k(Ne(n))}, ${k(e.name)}</text>`),`<svg xmlns="http://www.w3\
.org/2000/svg" viewBox="0 0 ${An.width} ${An.height}" font-family="sans-serif" font-size="12">
<rect width="100%" height="100%" fill="#fff"/>
${w.join(`
`)}
</svg>
`}function as(e){let t=null;return e.map(n=>n===null?null:(t=t===null?n:.9*t+.1*n,t))}function us(e,t,n){let o=document.createElement("a");o.href=URL.createObjectURL(
new Blob([e],{type:t})),o.download=n,o.click(),setTimeout(()=>URL.revokeObjectURL(o.href),1e3)}var Hr=class{constructor(t){this.store=t;this.#e=new ut("moment",(n,o)=>{let{playing:r,event:i,time:s}=this.store.state,l="time"in o;this.store.set({moment:n}),
l&&(r||s===o.time)?this.store.set({event:n.event??this.start}):!l&&i!==(n.event??this.start)&&this.refresh()},this.onError),t.subscribe(n=>{n.has("colorMetric")&&
this.refresh()})}#e;#n=!1;#t=Promise.resolve();get start(){return this.store.state.run.first-1}onError=t=>{this.store.set({error:t instanceof Error?t.message:String(
t),playing:!1})};refresh(){let{recording:t,event:n,colorMetric:o}=this.store.state;this.#e.request({recording:t,event:n>=this.store.state.run.first?n:-1,metric:o})}scrub(t){
let{recording:n,run:o,colorMetric:r}=this.store.state,i=Math.round(Math.min(Math.max(t,0),o.end));this.store.set({time:i,following:!1}),this.#e.request({recording:n,
time:i,metric:r})}follow(t){let{recording:n,colorMetric:o}=this.store.state;this.store.set({time:t}),this.#e.request({recording:n,time:Math.floor(t),metric:o})}async visit(t){
await this.command(t<=this.start?"goto start":`goto ${t}`)}command(t){let n=this.#t.then(()=>this.#r(t));return this.#t=n.then(()=>{},()=>{}),n}async#r(t){let{recording:n,
event:o,run:r}=this.store.state;this.#n=!0;try{let i=await ce("command",{recording:n,event:o,line:t}),s=i.answer.event;return(i.position!==o||s?.sequence===o)&&
this.#i(i,r),i}finally{this.#n=!1}}async go(t){if(!this.#n)try{let n=await this.command(t);n.answer.note?this.store.set({error:n.answer.note}):this.store.set({error:""})}catch(n){
this.onError(n)}}#i(t,n){let o=t.answer.event?.time??0;this.store.set({event:t.position,time:o,playing:!1,following:!1}),this.show(t.position<n.first?0:o),this.
refresh()}show(t){let[n,o]=this.store.state.window;if(t>=n&&t<=o)return;let r=o-n;this.window([t-r/4,t+r*3/4])}window([t,n]){let{end:o}=this.store.state.run,r=o/
50,i=Math.min(Math.max(n-t,1e3),o+2*r),s=Math.min(Math.max(t,-r),o+r-i);this.store.set({window:[Math.floor(s),Math.ceil(s+i)]})}zoom(t,n=this.store.state.time){
let[o,r]=this.store.state.window;this.window([n-(n-o)*t,n+(r-n)*t])}async why(t=this.store.state.event){let{recording:n,run:o}=this.store.state;if(t===null||t<o.
first)return this.store.set({chain:[]});try{let r=await ce("command",{recording:n,event:t,line:`why ${t} 200`}),i=r.answer.chain.map(s=>s.sequence);this.store.set(
{chain:i}),un.set(t,r.answer.chain)}catch(r){this.onError(r)}}},un=new Map;var ot=76,zt=22,Kh=400;function hu(e,t,n){let o=Me(),{run:r,window:i}=n,[s,l]=i;e.font=`11px ${o.font}`,e.textBaseline="middle",e.textAlign="center";let{at:a,resolution:c}=Fo(
s,l,t.width/110);for(let h of a){if(h<0||h>r.end)continue;let p=t.x(h);e.strokeStyle=o.line,e.lineWidth=1,e.beginPath(),e.moveTo(p,zt-4),e.lineTo(p,t.height),e.
stroke(),!(p<ot+22||p>t.width-22)&&(e.fillStyle=o.muted,e.fillText(de(h,c),p,zt/2))}}function du(e,t,n){let o=Me(),{node:r,run:i}=n;e.textAlign="right",e.textBaseline=
"middle";for(let s=t.first;s<i.nodes.length&&t.y(s)<t.height+10;++s){e.font=`${s===r?600:400} 12px ${o.font}`,e.fillStyle=s===r?o.accent:o.muted;let l=i.nodes[s];
e.fillText(`${l?.role==="parameter_server"?"server":"node"} ${l?.id}`,ot-10,t.y(s))}}function pu(e,t,n){let o=Me(),r=[o.idle,o.computing,o.waiting,o.down],i=Math.
max(6,t.laneHeight-6),{from:s,to:l,lanes:a}=n;for(let{node:c,spans:h,shades:p}of a){let d=t.y(c)-i/2;for(let[_,w,x]of h??[]){let S=t.x(_);e.fillStyle=r[x]??"";let k=x===
0||x===2,T=Math.max(t.x(w)-S-(x===1?1:0),.75);e.fillRect(S,k?d+i*.35:d,T,k?i*.3:i)}if(!p)continue;let b=(l-s)/p.length;for(let _=0;_<p.length;++_){let w=p[_],x=t.
x(s+_*b),S=t.x(s+(_+1)*b)-x+.5,k=w==="-"||w==="!"?0:(w.charCodeAt(0)-65)/25;if(w==="-"){e.fillStyle=o.idle,e.fillRect(x,d+i*.35,S,i*.3);continue}e.fillStyle=w===
"!"?o.down:o.waiting,e.fillRect(x,d,S,i),e.fillStyle=o.computing,e.fillRect(x,d+i*(1-k),S,i*k)}}}function mu(e,t,n,o){let{whole:r,messages:i,events:s}=n,{arrows:l,
node:a,run:c}=o,{kinds:h,text:p}=Me(),d=l&&i<=Kh;for(let[,b,_,w,x,S]of s){let k=t.x(S);d&&_>=0&&(e.globalAlpha=a===null||a===_||a===w?.55:.12,e.strokeStyle=h[xn(
c,b)]??"",e.lineWidth=1,e.beginPath(),e.moveTo(t.x(x),t.y(_)),e.lineTo(k,t.y(w)),e.stroke()),r&&(e.globalAlpha=.8,e.fillStyle=_>=0?h[xn(c,b)]??"":p,e.beginPath(),
e.arc(k,t.y(w),_>=0?2.5:1.5,0,2*Math.PI),e.fill())}e.globalAlpha=1}function gu(e,t,n){let{chain:o,run:r}=n,i=o.at(-1);if(i===void 0)return;let s=new Map(r.nodes.
map((h,p)=>[h.id,p])),l=h=>[t.x(h.time),t.y(s.get(h.destination)??0)],{accent:a,background:c}=Me();e.strokeStyle=a,e.lineWidth=2.5,e.lineJoin="round",e.beginPath();
for(let h of un.get(i)??[])e.lineTo(...l(h));e.stroke(),e.lineWidth=1;for(let h of(un.get(i)??[]).slice(-60))e.beginPath(),e.arc(...l(h),4,0,2*Math.PI),e.fillStyle=
a,e.fill(),e.strokeStyle=c,e.stroke()}var Jh=8,Qh=6,Vr=class{constructor(t,n,o){this.container=t;this.store=n;this.cursor=o;this.#s.className="window",this.#l.className="playhead",this.#f.className=
"hover",this.#i=new ut("curves",r=>{this.#t=r,this.#h()},r=>{this.#t=null,this.#h(),o.onError(r)}),new ResizeObserver(()=>this.#h()).observe(t),eo(()=>this.#h()),
n.subscribe(r=>{r.has("run")||r.has("metric")?this.#a():r.has("revision")&&this.#d(),r.has("node")&&this.#h()}),n.redraw(["time","window","hover","run"],()=>this.#m()),
this.#a()}#e=null;#n="";#t=null;#r=[];#i;#s=document.createElement("div");#l=document.createElement("div");#f=document.createElement("div");#u={log:!1,smooth:!1};set options(t){
this.#u=t,this.#h()}get#c(){let t={low:[],middle:[],high:[]};return this.#t??{times:[],curves:[],spread:t}}csv(){return cu(this.store.state.run,this.#c)}svg(){let{
run:t,metric:n}=this.store.state,{log:o,smooth:r}=this.#u,i=this.#c,s=i.curves.map(l=>r?{...l,values:as(l.values)}:l);return fu(t,{...i,curves:s},n,o)}get#o(){let{
run:t,metric:n}=this.store.state;return{metric:n,from:0,to:Math.max(t.end,1),columns:700}}#d(){let{recording:t,metric:n}=this.store.state;n&&this.#i.request({recording:t,
...this.#o})}#a(){this.#d(),this.store.state.metric&&this.#b(this.#o)}async#b(t){let{recording:n,recordings:o,metric:r}=this.store.state;this.#r=[];for(let i=0;i<
Math.min(o.length,Qh);++i){if(i===n)continue;let s=await ce("curves",{recording:i,...t}).catch(()=>null),{state:l}=this.store;if(l.recording!==n||l.metric!==r)return;
s&&s.times.length>0&&this.#r.push(s)}this.#r.length>0&&this.#h()}#g(){let{curves:t,spread:n}=this.#t,{node:o,run:r}=this.store.state,i=Me(),s=(h,p,d,b)=>[this.#u.
smooth?as(b):b,{label:h,stroke:p,width:d,spanGaps:!0,points:{show:b.filter(_=>_!==null).length<25,size:5}}],l=t.filter(h=>o!==null&&h.node===o),a=[],c=[];if(t.length>
Jh){for(let[h,p]of[["highest",n.high],["lowest",n.low]])a.push([p,{label:h,stroke:i.line,width:1,spanGaps:!0,points:{show:!1}}]);c.push({series:[1,2],fill:i.line}),
a.push(s("median",i.muted,1.5,n.middle))}else for(let h of t.filter(p=>!l.includes(p)))a.push(s(h.node===null?"all":`node ${r.nodes[h.node]?.id}`,l.length?i.faint:
i.computing,1.25,h.values));for(let h of l)a.push(s(`node ${r.nodes[h.node]?.id}`,i.accent,2,h.values));return{data:a.map(h=>h[0]),series:a.map(h=>h[1]),bands:c}}#v(){
this.#e?.destroy(),this.#e=null}#h(){if(!this.#t||this.#t.times.length===0||this.container.clientWidth===0)return this.container.dataset.empty=this.store.state.
metric?"No data for this metric.":"",this.#v();delete this.container.dataset.empty;let t=Me(),{data:n,series:o,bands:r}=this.#g(),i=[this.#t.times,...n],s=this.#r.
map(({times:d,spread:b})=>[d,b.middle]);for(let d of s)o.push({stroke:t.muted,width:1.25,dash:[5,4],spanGaps:!0,points:{show:!1}});let l=s.length>0?qe.join([i,...s]):
i,{clientWidth:a,clientHeight:c}=this.container,h=JSON.stringify([a,c,t,this.#u,o]);if(this.#e&&h===this.#n)return this.#e.setData(l),this.#m();this.#n=h,this.#v();
let p={stroke:t.muted,font:`11px ${t.font}`,grid:{stroke:t.line,width:1},ticks:{show:!1}};this.#e=new qe({width:a,height:c,padding:[8,0,0,0],legend:{show:!1},cursor:{
y:!1,x:!1,points:{show:!1},drag:{setScale:!1,x:!0,y:!1}},scales:{x:{time:!1,range:()=>[0,this.store.state.run.end]},y:{distr:this.#u.log?3:1}},axes:[{...p,size:20,
gap:2,grid:{show:!1},values:(d,b,_,w,x)=>b.map(S=>S>.97*this.store.state.run.end?"":de(S,x))},{...p,size:ot,gap:10,space:24,values:(d,b)=>b.map(_=>_===null?"":je(
_))}],series:[{},...o],bands:r,hooks:{ready:[()=>this.#m()],setSelect:[d=>this.#_(d)],setCursor:[d=>this.#p(d)]}},l,this.container),this.#e.over.append(this.#s,
this.#f,this.#l),this.#e.over.addEventListener("click",d=>{let b=this.#e?.posToVal(d.offsetX,"x");b===void 0||d.target!==this.#e?.over||(this.store.set({playing:!1}),
this.cursor.scrub(b),this.cursor.show(b))}),this.#m()}#_(t){let{left:n,width:o}=t.select;o<4||(this.cursor.window([t.posToVal(n,"x"),t.posToVal(n+o,"x")]),t.setSelect(
{left:0,width:0,top:0,height:0},!1))}#p(t){let n=t.cursor.left??-1;(n>=0||t.over.matches(":hover"))&&this.store.set({hover:n<0?null:t.posToVal(n,"x")})}#m(){if(!this.#e)
return;let{time:t,window:n,hover:o,run:r}=this.store.state,i=this.#e.over.clientWidth,s=l=>Math.min(Math.max(l,0),r.end)/r.end*i;this.#s.style.left=`${s(n[0])}p\
x`,this.#s.style.width=`${Math.max(2,s(n[1])-s(n[0]))}px`,this.#l.style.left=`${s(t)}px`,this.#f.style.left=`${s(o??0)}px`,this.#f.hidden=o===null}};function Zh({store:e,cursor:t}){let{recording:n,recordings:o,run:r}=Te(e,"run","recordings"),[i,s]=ye(null),l=n===0?1:0,a=r.state===2;ct(()=>{let p=!0;return s(
null),o.length>1&&a&&ce("apart",{recording:n,other:l}).then(d=>p&&s(d)).catch(()=>{}),()=>{p=!1}},[n,o.length,a,r]);let c=r.first+2*r.nodes.length;if(!i||i.event!==
null&&i.event<c)return null;let h=kn(o,l);return i.event===null?g("span",{children:["identical to ",h]}):g("button",{type:"button",class:"plain",title:`Go to th\
e first event that differs from ${h}`,onClick:()=>void t.go(`goto ${i.event}`),children:["diverges from ",h," at ",de(i.time)]})}function vu({store:e,cursor:t,chart:n}){
let{run:o,metric:r,recordings:i,recording:s}=Te(e,"run","revision","metric","recordings"),[{log:l,smooth:a},c]=ye({log:!1,smooth:!1}),h=i.map((b,_)=>kn(i,_)).filter(
(b,_)=>_!==s),p=b=>{let _={log:l,smooth:a,[b]:b==="log"?!l:!a};c(_),n().options=_},d=`${o.name}-${r}`;return g(Be,{children:[g(Zh,{store:e,cursor:t}),h.length>0&&
g("span",{title:h.join(", "),children:["dashed: ",h.join(", ")]}),g("select",{"aria-label":"Metric",value:r,onChange:b=>e.set({metric:b.currentTarget.value}),children:o.
metrics.map(b=>g("option",{value:b,children:Ne(b)}))}),g("button",{type:"button",class:"plain","aria-pressed":l,onClick:()=>p("log"),children:"log"}),g("button",
{type:"button",class:"plain","aria-pressed":a,onClick:()=>p("smooth"),children:"smooth"}),g("button",{type:"button",class:"plain",title:"Export the data as CSV",
onClick:()=>us(n().csv(),"text/csv",`${d}.csv`),children:"CSV"}),g("button",{type:"button",class:"plain",title:"Export the chart as SVG",onClick:()=>us(n().svg(),
"image/svg+xml",`${d}.svg`),children:"SVG"})]})}function bu({store:e,cursor:t}){let{recording:n,event:o,run:r,playing:i,chain:s,capabilities:l,pinned:a}=Te(e,"recording","event","run","playing","chain","revis\
ion","pinned"),{result:c,error:h}=To(n,o,i||r.events===0?"":"where");if(r.events===0)return g("section",{children:g("p",{class:"muted",children:r.state===2?`Thi\
s recording contains only metrics (recording.level = "${r.level}").`:"No events yet. Events of a multi-process run appear when it finishes."})});if(i)return g(Xh,
{store:e});let p=c?.answer.event;if(o<r.first||c&&!p)return g("section",{children:[g("h2",{children:"Start"}),g("p",{class:"muted",children:["Press ",g("kbd",{children:"\
space"})," to play or ",g("kbd",{children:"\u2192"})," to step to the first event."]})]});if(h)return g("p",{class:"error",children:h});if(!p)return null;let d=c?.
answer.notes??[],b=s.at(-1)===o,_=a?.recording===n&&a.event===o;return g("section",{"aria-live":"polite",children:[g("h2",{children:["Node ",p.destination," ",kr(
p)]}),g("p",{class:"muted",children:["event ",p.sequence," of ",r.events," \xB7 ",de(p.time)]}),g(ed,{event:p}),d.map(w=>g("p",{class:"note",children:w.text})),
g("button",{type:"button",class:b?"on":"","aria-pressed":b,onClick:()=>void t.why(b?null:o),children:["Causes ",g("kbd",{children:"w"})]})," ",l.fork&&g("button",
{type:"button",onClick:()=>e.set({forking:!0}),children:["Fork ",g("kbd",{children:"f"})]})," ",g("button",{type:"button","aria-pressed":_,title:"Pin this event\
 as a baseline for comparisons (p)",onClick:()=>hs(e),children:"Pin"}),s.length>0&&g(td,{store:e,cursor:t})]})}function hs(e){let{pinned:t,recording:n,event:o}=e.
state,r=t?.recording===n&&t.event===o;e.set({pinned:r?null:{recording:n,event:o}})}function Xh({store:e}){let{moment:t,run:n}=Te(e,"moment"),o=r=>t?.nodes.filter(
i=>i[0]===r).length??0;return g("section",{children:[g("h2",{children:de(t?.time??0,n.pace/10)}),g("p",{class:"muted",children:["event ",t?.event??0," of ",n.events]}),
g("dl",{children:[g("dt",{children:"computing"}),g("dd",{children:o(1)}),g("dt",{children:"waiting"}),g("dd",{children:o(2)}),g("dt",{children:"idle"}),g("dd",{
children:o(0)}),g("dt",{children:"down"}),g("dd",{children:o(3)})]})]})}function ed({event:e}){let t=e.source>=0&&e.source!==e.destination,n=[["latency",t&&e.sent!==
null?de(e.time-e.sent):null],["compute time",!t&&e.kind==="gradient_ready"&&e.sent!==null?de(e.time-e.sent):null],["size",t&&e.bytes>0?xr(e.bytes):null],["stale\
ness",e.staleness===null?null:String(e.staleness)],["loss",e.loss===null?null:je(e.loss)],["gradient norm",e.norm===null?null:je(e.norm)],["local step",String(e.
node_step)]];return g("dl",{children:n.map(([o,r])=>r!==null&&[g("dt",{children:o}),g("dd",{children:r})])})}var fs=30;function td({store:e,cursor:t}){let{chain:n,
event:o}=e.state,r=n.at(-1),i=un.get(r)??[];return g("ol",{class:"chain","aria-label":"causes, latest first",children:[i.slice(-fs).reverse().map(s=>g("li",{children:g(
"button",{type:"button",class:"row","aria-current":s.sequence===o,onClick:()=>void t.go(`goto ${s.sequence}`),children:[g("span",{class:"time",children:de(s.time)}),
g("span",{children:[s.source>=0&&s.source!==s.destination?`${s.source} \u2192 ${s.destination}`:s.destination," ",Ne(s.kind)]})]})})),i.length>fs&&g("li",{class:"\
muted",children:["and ",i.length-fs," earlier events"]})]})}function nd({run:e,node:t,time:n}){let o=l=>e.nodes[l??0]?.id??0,r=o(t??0),i=e.edges.find(([l])=>l===(t??0)),s=Math.ceil(n/1e6)+1;return[{name:"20% message loss",
setting:"link.message_loss=0.2"},{name:"20 ms latency on all links",setting:'link.latency="20ms"'},...i?[{name:"50 ms latency on one link",setting:`edge=[{from=${o(i[0])}\
, to=${o(i[1])}, latency="50ms"}]`}]:[],{name:`node ${r} is four times slower`,setting:`node=[{id=${r}, slowdown=4}]`},{name:`node ${r} crashes`,setting:`fault=\
[{node=${r}, at="${s}ms"}]`},{name:"different learning rate",setting:"optimizer.lr=0.01"}]}function _u({store:e,open:t}){let{forking:n}=Te(e,"forking"),[o,r]=ye(
""),[i,s]=ye(""),[l,a]=ye(!1);if(!n)return null;let{recording:c,event:h,time:p}=e.state,d=()=>e.set({forking:!1}),b=async()=>{let _=o.split(`
`).map(w=>w.trim()).filter(Boolean);a(!0),s("");try{let x=await ce("fork",{recording:c,event:h,settings:_});d(),await t(x.recording,h)}catch(w){s(w.message)}a(!1)};
return g(to,{label:"Fork",close:d,children:[g("h2",{children:"Fork this run"}),g("p",{children:["Start a new run from event ",h,", at ",de(p),", with these scen\
ario overrides:"]}),g("textarea",{"aria-label":"Overrides, one per line",rows:4,autofocus:!0,spellcheck:!1,placeholder:"link.message_loss=0.2",value:o,onInput:_=>r(_.currentTarget.
value)}),g("p",{class:"presets",children:nd(e.state).map(({name:_,setting:w})=>g("button",{type:"button",class:"link",title:w,onClick:()=>r(o?`${o}
${w}`:w),children:_}))}),i&&g("p",{class:"error",children:i}),g("button",{type:"button",class:"play",disabled:l||!o.trim(),onClick:()=>void b(),children:l?"Star\
ting\u2026":"Run"})," ",g("button",{type:"button",onClick:d,children:"Cancel"})]})}var Rn=class{canvas=document.createElement("canvas");width=0;height=0;#e;constructor(t,n){t.append(this.canvas),this.#e=this.canvas.getContext("2d"),new ResizeObserver(
()=>{this.width=t.clientWidth,this.height=t.clientHeight,n()}).observe(t),eo(n)}clear(){let t=devicePixelRatio,n=Math.round(this.width*t),o=Math.round(this.height*
t);return(this.canvas.width!==n||this.canvas.height!==o)&&(this.canvas.width=n,this.canvas.height=o),this.#e.setTransform(t,0,0,t,0,0),this.#e.clearRect(0,0,this.
width,this.height),this.#e}};function od(e){let t=+this._x.call(null,e),n=+this._y.call(null,e);return wu(this.cover(t,n),t,n,e)}function wu(e,t,n,o){if(isNaN(t)||isNaN(n))return e;var r,i=e.
_root,s={data:o},l=e._x0,a=e._y0,c=e._x1,h=e._y1,p,d,b,_,w,x,S,k;if(!i)return e._root=s,e;for(;i.length;)if((w=t>=(p=(l+c)/2))?l=p:c=p,(x=n>=(d=(a+h)/2))?a=d:h=
d,r=i,!(i=i[S=x<<1|w]))return r[S]=s,e;if(b=+e._x.call(null,i.data),_=+e._y.call(null,i.data),t===b&&n===_)return s.next=i,r?r[S]=s:e._root=s,e;do r=r?r[S]=new Array(
4):e._root=new Array(4),(w=t>=(p=(l+c)/2))?l=p:c=p,(x=n>=(d=(a+h)/2))?a=d:h=d;while((S=x<<1|w)===(k=(_>=d)<<1|b>=p));return r[k]=i,r[S]=s,e}function rd(e){Array.
isArray(e)||(e=Array.from(e));let t=e.length,n=new Float64Array(t),o=new Float64Array(t),r=1/0,i=r,s=-r,l=s;for(let a=0,c,h,p;a<t;++a){if(isNaN(h=+this._x.call(
null,c=e[a]))||isNaN(p=+this._y.call(null,c))){n[a]=NaN;continue}n[a]=h,o[a]=p,h<r&&(r=h),h>s&&(s=h),p<i&&(i=p),p>l&&(l=p)}if(r>s||i>l)return this;this.cover(r,
i).cover(s,l);for(let a=0;a<t;++a)wu(this,n[a],o[a],e[a]);return this}function id(e,t){if(isNaN(e=+e)||isNaN(t=+t))return this;var n=this._x0,o=this._y0,r=this.
_x1,i=this._y1;if(isNaN(n))r=(n=Math.floor(e))+1,i=(o=Math.floor(t))+1;else{for(var s=r-n||1,l=this._root,a,c;n>e||e>=r||o>t||t>=i;)switch(c=(t<o)<<1|e<n,a=new Array(
4),a[c]=l,l=a,s*=2,c){case 0:r=n+s,i=o+s;break;case 1:n=r-s,i=o+s;break;case 2:r=n+s,o=i-s;break;case 3:n=r-s,o=i-s;break}this._root&&this._root.length&&(this._root=
l)}return this._x0=n,this._y0=o,this._x1=r,this._y1=i,this}function sd(){var e=[];return this.visit(function(t){if(!t.length)do e.push(t.data);while(t=t.next)}),
e}function ld(e){return arguments.length?this.cover(+e[0][0],+e[0][1]).cover(+e[1][0],+e[1][1]):isNaN(this._x0)?void 0:[[this._x0,this._y0],[this._x1,this._y1]]}
function rt(e,t,n,o,r){this.node=e,this.x0=t,this.y0=n,this.x1=o,this.y1=r}function ad(e,t,n){var o,r=this._x0,i=this._y0,s,l,a,c,h=this._x1,p=this._y1,d=[],b=this.
_root,_,w;for(b&&d.push(new rt(b,r,i,h,p)),n==null?n=1/0:(r=e-n,i=t-n,h=e+n,p=t+n,n*=n);_=d.pop();)if(!(!(b=_.node)||(s=_.x0)>h||(l=_.y0)>p||(a=_.x1)<r||(c=_.y1)<
i))if(b.length){var x=(s+a)/2,S=(l+c)/2;d.push(new rt(b[3],x,S,a,c),new rt(b[2],s,S,x,c),new rt(b[1],x,l,a,S),new rt(b[0],s,l,x,S)),(w=(t>=S)<<1|e>=x)&&(_=d[d.length-
1],d[d.length-1]=d[d.length-1-w],d[d.length-1-w]=_)}else{var k=e-+this._x.call(null,b.data),T=t-+this._y.call(null,b.data),C=k*k+T*T;if(C<n){var D=Math.sqrt(n=C);
r=e-D,i=t-D,h=e+D,p=t+D,o=b.data}}return o}function ud(e){if(isNaN(h=+this._x.call(null,e))||isNaN(p=+this._y.call(null,e)))return this;var t,n=this._root,o,r,i,
s=this._x0,l=this._y0,a=this._x1,c=this._y1,h,p,d,b,_,w,x,S;if(!n)return this;if(n.length)for(;;){if((_=h>=(d=(s+a)/2))?s=d:a=d,(w=p>=(b=(l+c)/2))?l=b:c=b,t=n,!(n=
n[x=w<<1|_]))return this;if(!n.length)break;(t[x+1&3]||t[x+2&3]||t[x+3&3])&&(o=t,S=x)}for(;n.data!==e;)if(r=n,!(n=n.next))return this;return(i=n.next)&&delete n.
next,r?(i?r.next=i:delete r.next,this):t?(i?t[x]=i:delete t[x],(n=t[0]||t[1]||t[2]||t[3])&&n===(t[3]||t[2]||t[1]||t[0])&&!n.length&&(o?o[S]=n:this._root=n),this):
(this._root=i,this)}function cd(e){for(var t=0,n=e.length;t<n;++t)this.remove(e[t]);return this}function fd(){return this._root}function hd(){var e=0;return this.
visit(function(t){if(!t.length)do++e;while(t=t.next)}),e}function dd(e){var t=[],n,o=this._root,r,i,s,l,a;for(o&&t.push(new rt(o,this._x0,this._y0,this._x1,this.
_y1));n=t.pop();)if(!e(o=n.node,i=n.x0,s=n.y0,l=n.x1,a=n.y1)&&o.length){var c=(i+l)/2,h=(s+a)/2;(r=o[3])&&t.push(new rt(r,c,h,l,a)),(r=o[2])&&t.push(new rt(r,i,
h,c,a)),(r=o[1])&&t.push(new rt(r,c,s,l,h)),(r=o[0])&&t.push(new rt(r,i,s,c,h))}return this}function pd(e){var t=[],n=[],o;for(this._root&&t.push(new rt(this._root,
this._x0,this._y0,this._x1,this._y1));o=t.pop();){var r=o.node;if(r.length){var i,s=o.x0,l=o.y0,a=o.x1,c=o.y1,h=(s+a)/2,p=(l+c)/2;(i=r[0])&&t.push(new rt(i,s,l,
h,p)),(i=r[1])&&t.push(new rt(i,h,l,a,p)),(i=r[2])&&t.push(new rt(i,s,p,h,c)),(i=r[3])&&t.push(new rt(i,h,p,a,c))}n.push(o)}for(;o=n.pop();)e(o.node,o.x0,o.y0,o.
x1,o.y1);return this}function md(e){return e[0]}function gd(e){return arguments.length?(this._x=e,this):this._x}function vd(e){return e[1]}function bd(e){return arguments.
length?(this._y=e,this):this._y}function ds(e,t,n){var o=new ps(t??md,n??vd,NaN,NaN,NaN,NaN);return e==null?o:o.addAll(e)}function ps(e,t,n,o,r,i){this._x=e,this.
_y=t,this._x0=n,this._y0=o,this._x1=r,this._y1=i,this._root=void 0}function yu(e){for(var t={data:e.data},n=t;e=e.next;)n=n.next={data:e.data};return t}var it=ds.
prototype=ps.prototype;it.copy=function(){var e=new ps(this._x,this._y,this._x0,this._y0,this._x1,this._y1),t=this._root,n,o;if(!t)return e;if(!t.length)return e.
_root=yu(t),e;for(n=[{source:t,target:e._root=new Array(4)}];t=n.pop();)for(var r=0;r<4;++r)(o=t.source[r])&&(o.length?n.push({source:o,target:t.target[r]=new Array(
4)}):t.target[r]=yu(o));return e};it.add=od;it.addAll=rd;it.cover=id;it.data=sd;it.extent=ld;it.find=ad;it.remove=ud;it.removeAll=cd;it.root=fd;it.size=hd;it.visit=
dd;it.visitAfter=pd;it.x=gd;it.y=bd;var _d={value:()=>{}};function ms(){for(var e=0,t=arguments.length,n={},o;e<t;++e){if(!(o=arguments[e]+"")||o in n||/[\s.]/.test(o))throw new Error("illegal typ\
e: "+o);n[o]=[]}return new Or(n)}function Or(e){this._=e}function yd(e,t){return e.trim().split(/^|\s+/).map(function(n){var o="",r=n.indexOf(".");if(r>=0&&(o=n.
slice(r+1),n=n.slice(0,r)),n&&!t.hasOwnProperty(n))throw new Error("unknown type: "+n);return{type:n,name:o}})}Or.prototype=ms.prototype={constructor:Or,on:function(e,t){
var n=this._,o=yd(e+"",n),r,i=-1,s=o.length;if(arguments.length<2){for(;++i<s;)if((r=(e=o[i]).type)&&(r=wd(n[r],e.name)))return r;return}if(t!=null&&typeof t!="\
function")throw new Error("invalid callback: "+t);for(;++i<s;)if(r=(e=o[i]).type)n[r]=xu(n[r],e.name,t);else if(t==null)for(r in n)n[r]=xu(n[r],e.name,null);return this},
copy:function(){var e={},t=this._;for(var n in t)e[n]=t[n].slice();return new Or(e)},call:function(e,t){if((r=arguments.length-2)>0)for(var n=new Array(r),o=0,r,
i;o<r;++o)n[o]=arguments[o+2];if(!this._.hasOwnProperty(e))throw new Error("unknown type: "+e);for(i=this._[e],o=0,r=i.length;o<r;++o)i[o].value.apply(t,n)},apply:function(e,t,n){
if(!this._.hasOwnProperty(e))throw new Error("unknown type: "+e);for(var o=this._[e],r=0,i=o.length;r<i;++r)o[r].value.apply(t,n)}};function wd(e,t){for(var n=0,
o=e.length,r;n<o;++n)if((r=e[n]).name===t)return r.value}function xu(e,t,n){for(var o=0,r=e.length;o<r;++o)if(e[o].name===t){e[o]=_d,e=e.slice(0,o).concat(e.slice(
o+1));break}return n!=null&&e.push({name:t,value:n}),e}var ho=0,Vo=0,Ho=0,Su=1e3,Wr,Oo,Gr=0,Ln=0,Ur=0,Wo=typeof performance=="object"&&performance.now?performance:Date,Mu=typeof window=="object"&&window.requestAnimationFrame?
window.requestAnimationFrame.bind(window):function(e){setTimeout(e,17)};function Cu(){return Ln||(Mu(xd),Ln=Wo.now()+Ur)}function xd(){Ln=0}function gs(){this._call=
this._time=this._next=null}gs.prototype=bs.prototype={constructor:gs,restart:function(e,t,n){if(typeof e!="function")throw new TypeError("callback is not a func\
tion");n=(n==null?Cu():+n)+(t==null?0:+t),!this._next&&Oo!==this&&(Oo?Oo._next=this:Wr=this,Oo=this),this._call=e,this._time=n,vs()},stop:function(){this._call&&
(this._call=null,this._time=1/0,vs())}};function bs(e,t,n){var o=new gs;return o.restart(e,t,n),o}function kd(){Cu(),++ho;for(var e=Wr,t;e;)(t=Ln-e._time)>=0&&e.
_call.call(void 0,t),e=e._next;--ho}function ku(){Ln=(Gr=Wo.now())+Ur,ho=Vo=0;try{kd()}finally{ho=0,Md(),Ln=0}}function Sd(){var e=Wo.now(),t=e-Gr;t>Su&&(Ur-=t,
Gr=e)}function Md(){for(var e,t=Wr,n,o=1/0;t;)t._call?(o>t._time&&(o=t._time),e=t,t=t._next):(n=t._next,t._next=null,t=e?e._next=n:Wr=n);Oo=e,vs(o)}function vs(e){
if(!ho){Vo&&(Vo=clearTimeout(Vo));var t=e-Ln;t>24?(e<1/0&&(Vo=setTimeout(ku,Math.ceil(e-Wo.now()-Ur)+1)),Ho&&(Ho=clearInterval(Ho))):(Ho||(Gr=Wo.now(),Ho=setInterval(
Sd,Su)),ho=1,Mu(ku))}}function Pu(e,t){var n,o=1;e==null&&(e=0),t==null&&(t=0);function r(){var i,s=n.length,l,a=0,c=0;for(i=0;i<s;++i)l=n[i],a+=l.x,c+=l.y;for(a=(a/s-e)*o,c=(c/s-t)*
o,i=0;i<s;++i)l=n[i],l.x-=a,l.y-=c}return r.initialize=function(i){n=i},r.x=function(i){return arguments.length?(e=+i,r):e},r.y=function(i){return arguments.length?
(t=+i,r):t},r.strength=function(i){return arguments.length?(o=+i,r):o},r}function _t(e){return function(){return e}}function po(e){return(e()-.5)*1e-6}function Cd(e){return e.index}function Tu(e,t){var n=e.get(t);if(!n)throw new Error("node not found: "+t);return n}function Au(e){var t=Cd,n=p,o,r=_t(30),i,s,l,
a,c,h=1;e==null&&(e=[]);function p(x){return 1/Math.min(l[x.source.index],l[x.target.index])}function d(x){for(var S=0,k=e.length;S<h;++S)for(var T=0,C,D,A,W,N,
V,O;T<k;++T)C=e[T],D=C.source,A=C.target,W=A.x+A.vx-D.x-D.vx||po(c),N=A.y+A.vy-D.y-D.vy||po(c),V=Math.sqrt(W*W+N*N),V=(V-i[T])/V*x*o[T],W*=V,N*=V,A.vx-=W*(O=a[T]),
A.vy-=N*O,D.vx+=W*(O=1-O),D.vy+=N*O}function b(){if(s){var x,S=s.length,k=e.length,T=new Map(s.map((D,A)=>[t(D,A,s),D])),C;for(x=0,l=new Array(S);x<k;++x)C=e[x],
C.index=x,typeof C.source!="object"&&(C.source=Tu(T,C.source)),typeof C.target!="object"&&(C.target=Tu(T,C.target)),l[C.source.index]=(l[C.source.index]||0)+1,l[C.
target.index]=(l[C.target.index]||0)+1;for(x=0,a=new Array(k);x<k;++x)C=e[x],a[x]=l[C.source.index]/(l[C.source.index]+l[C.target.index]);o=new Array(k),_(),i=new Array(
k),w()}}function _(){if(s)for(var x=0,S=e.length;x<S;++x)o[x]=+n(e[x],x,e)}function w(){if(s)for(var x=0,S=e.length;x<S;++x)i[x]=+r(e[x],x,e)}return d.initialize=
function(x,S){s=x,c=S,b()},d.links=function(x){return arguments.length?(e=x,b(),d):e},d.id=function(x){return arguments.length?(t=x,d):t},d.iterations=function(x){
return arguments.length?(h=+x,d):h},d.strength=function(x){return arguments.length?(n=typeof x=="function"?x:_t(+x),_(),d):n},d.distance=function(x){return arguments.
length?(r=typeof x=="function"?x:_t(+x),w(),d):r},d}var Td=1664525,Ed=1013904223,Eu=4294967296;function Pd(){let e=1;return()=>(e=(Td*e+Ed)%Eu)/Eu}function Ad(e){
return e.x}function Rd(e){return e.y}var Ld=10,Nd=Math.PI*(3-Math.sqrt(5));function Ru(e){var t,n=1,o=.001,r=1-Math.pow(o,1/300),i=0,s=.6,l=new Map,a=bs(p),c=ms(
"tick","end"),h=Pd();e==null&&(e=[]);function p(){d(),c.call("tick",t),n<o&&(a.stop(),c.call("end",t))}function d(w){var x,S=e.length,k;w===void 0&&(w=1);for(var T=0;T<
w;++T)for(n+=(i-n)*r,l.forEach(function(C){C(n)}),x=0;x<S;++x)k=e[x],k.fx==null?k.x+=k.vx*=s:(k.x=k.fx,k.vx=0),k.fy==null?k.y+=k.vy*=s:(k.y=k.fy,k.vy=0);return t}
function b(){for(var w=0,x=e.length,S;w<x;++w){if(S=e[w],S.index=w,S.fx!=null&&(S.x=S.fx),S.fy!=null&&(S.y=S.fy),isNaN(S.x)||isNaN(S.y)){var k=Ld*Math.sqrt(.5+w),
T=w*Nd;S.x=k*Math.cos(T),S.y=k*Math.sin(T)}(isNaN(S.vx)||isNaN(S.vy))&&(S.vx=S.vy=0)}}function _(w){return w.initialize&&w.initialize(e,h),w}return b(),t={tick:d,
restart:function(){return a.restart(p),t},stop:function(){return a.stop(),t},nodes:function(w){return arguments.length?(e=w,b(),l.forEach(_),t):e},alpha:function(w){
return arguments.length?(n=+w,t):n},alphaMin:function(w){return arguments.length?(o=+w,t):o},alphaDecay:function(w){return arguments.length?(r=+w,t):+r},alphaTarget:function(w){
return arguments.length?(i=+w,t):i},velocityDecay:function(w){return arguments.length?(s=1-w,t):1-s},randomSource:function(w){return arguments.length?(h=w,l.forEach(
_),t):h},force:function(w,x){return arguments.length>1?(x==null?l.delete(w):l.set(w,_(x)),t):l.get(w)},find:function(w,x,S){var k=0,T=e.length,C,D,A,W,N;for(S==
null?S=1/0:S*=S,k=0;k<T;++k)W=e[k],C=w-W.x,D=x-W.y,A=C*C+D*D,A<S&&(N=W,S=A);return N},on:function(w,x){return arguments.length>1?(c.on(w,x),t):c.on(w)}}}function Lu(){
var e,t,n,o,r=_t(-30),i,s=1,l=1/0,a=.81;function c(b){var _,w=e.length,x=ds(e,Ad,Rd).visitAfter(p);for(o=b,_=0;_<w;++_)t=e[_],x.visit(d)}function h(){if(e){var b,
_=e.length,w;for(i=new Array(_),b=0;b<_;++b)w=e[b],i[w.index]=+r(w,b,e)}}function p(b){var _=0,w,x,S=0,k,T,C;if(b.length){for(k=T=C=0;C<4;++C)(w=b[C])&&(x=Math.
abs(w.value))&&(_+=w.value,S+=x,k+=x*w.x,T+=x*w.y);b.x=k/S,b.y=T/S}else{w=b,w.x=w.data.x,w.y=w.data.y;do _+=i[w.data.index];while(w=w.next)}b.value=_}function d(b,_,w,x){
if(!b.value)return!0;var S=b.x-t.x,k=b.y-t.y,T=x-_,C=S*S+k*k;if(T*T/a<C)return C<l&&(S===0&&(S=po(n),C+=S*S),k===0&&(k=po(n),C+=k*k),C<s&&(C=Math.sqrt(s*C)),t.vx+=
S*b.value*o/C,t.vy+=k*b.value*o/C),!0;if(b.length||C>=l)return;(b.data!==t||b.next)&&(S===0&&(S=po(n),C+=S*S),k===0&&(k=po(n),C+=k*k),C<s&&(C=Math.sqrt(s*C)));do
b.data!==t&&(T=i[b.data.index]*o/C,t.vx+=S*T,t.vy+=k*T);while(b=b.next)}return c.initialize=function(b,_){e=b,n=_,h()},c.strength=function(b){return arguments.length?
(r=typeof b=="function"?b:_t(+b),h(),c):r},c.distanceMin=function(b){return arguments.length?(s=b*b,c):Math.sqrt(s)},c.distanceMax=function(b){return arguments.
length?(l=b*b,c):Math.sqrt(l)},c.theta=function(b){return arguments.length?(a=b*b,c):Math.sqrt(a)},c}function Nu(e){var t=_t(.1),n,o,r;typeof e!="function"&&(e=_t(e==null?0:+e));function i(l){for(var a=0,c=n.length,h;a<c;++a)h=n[a],h.vx+=(r[a]-h.x)*o[a]*l}function s(){
if(n){var l,a=n.length;for(o=new Array(a),r=new Array(a),l=0;l<a;++l)o[l]=isNaN(r[l]=+e(n[l],l,n))?0:+t(n[l],l,n)}}return i.initialize=function(l){n=l,s()},i.strength=
function(l){return arguments.length?(t=typeof l=="function"?l:_t(+l),s(),i):t},i.x=function(l){return arguments.length?(e=typeof l=="function"?l:_t(+l),s(),i):e},
i}function Du(e){var t=_t(.1),n,o,r;typeof e!="function"&&(e=_t(e==null?0:+e));function i(l){for(var a=0,c=n.length,h;a<c;++a)h=n[a],h.vy+=(r[a]-h.y)*o[a]*l}function s(){
if(n){var l,a=n.length;for(o=new Array(a),r=new Array(a),l=0;l<a;++l)o[l]=isNaN(r[l]=+e(n[l],l,n))?0:+t(n[l],l,n)}}return i.initialize=function(l){n=l,s()},i.strength=
function(l){return arguments.length?(t=typeof l=="function"?l:_t(+l),s(),i):t},i.y=function(l){return arguments.length?(e=typeof l=="function"?l:_t(+l),s(),i):e},
i}function _s(e){return Dd($d(e))}function Dd(e){let t=i=>{let s=i.reduce((a,c)=>Math.min(a,c),Number.POSITIVE_INFINITY),l=i.reduce((a,c)=>Math.max(a,c),Number.NEGATIVE_INFINITY);
return{middle:(s+l)/2,half:(l-s)/2}},n=t(e.map(i=>i.x)),o=t(e.map(i=>i.y)),r=Math.max(n.half,o.half)||1;return e.map(({x:i,y:s})=>({x:(i-n.middle)/r,y:(s-o.middle)/
r}))}function $d(e){let t=e.nodes.length,n=(s,l,a=1)=>({x:a*Math.sin(2*Math.PI*s/l),y:-a*Math.cos(2*Math.PI*s/l)});if(t===1)return[{x:0,y:0}];let o=e.nodes.filter(
s=>s.role==="parameter_server").length;if(o>0&&o<t){let s=0,l=0;return e.nodes.map(a=>a.role!=="parameter_server"?n(l++,t-o):o===1?{x:0,y:0}:n(s++,o,.4))}let r=e.
scenario.topology==="ring",i=e.edges.length>=t*(t-1);return r||i||t<6||e.edges.length===0?e.nodes.map((s,l)=>n(l,t)):Id(e,e.nodes.map((s,l)=>n(l,t)))}function Id(e,t){
let n=t.map(({x:i,y:s})=>({x:300*i,y:300*s})),o=e.edges.filter(([i,s])=>i<s).map(([i,s])=>({source:i,target:s})),r=Math.min(300,Math.max(60,Math.round(6e4/n.length)));
return Ru(n).force("edges",Au(o).distance(40)).force("repulsion",Lu().strength(-120)).force("x",Nu().strength(.04)).force("y",Du().strength(.04)).force("center",
Pu()).stop().tick(r),n}var $u=36,zd=.16;function Iu(e,t,n){if(!t||e.nodes.length<=$u)return{points:_s(e),groups:[],groupOf:[]};let o=Fd(e),r=[];o.forEach((c,h)=>{for(let p of c)r[p]=h});
let i=new Map;for(let[c,h,...p]of e.edges){let[d,b]=[r[c],r[h]];d!==b&&i.set(`${d} ${b}`,[d,b,...p])}let s=_s({...e,nodes:o.map((c,h)=>({id:h,role:"peer",name:"",
events:0})),edges:[...i.values()]}),l=o.map((c,h)=>({...s[h],members:c,open:h===n})),a=[];for(let{members:c,open:h,x:p,y:d}of l)c.forEach((b,_)=>{let w=2*Math.PI*
_/c.length,x=h?zd:0;a[b]={x:p+x*Math.sin(w),y:d-x*Math.cos(w)}});return{points:a,groups:l,groupOf:r}}function Fd(e){let t=e.nodes.length,n=Math.ceil(t/$u),o=e.nodes.
map(()=>[]);for(let[s,l]of e.edges)o[s]?.push(l);let r=new Array(t).fill(-1),i=[];for(let s=0;s<t;++s){if(r[s]!==-1)continue;let l=[s];r[s]=i.length;for(let h=0;h<
l.length&&l.length<n;++h)for(let p of o[l[h]]??[])r[p]===-1&&l.length<n&&(r[p]=i.length,l.push(p));let a=o[s]?.find(h=>r[h]!==-1&&r[h]!==i.length),c=a===void 0?
void 0:i[r[a]];if(c&&l.length<n/3){for(let h of l)r[h]=r[a];c.push(...l)}else i.push(l)}return i}function zu(e){if(e.length>400)return 1;let t=2;return e.forEach(
(n,o)=>{for(let r of e.slice(o+1))t=Math.min(t,Math.hypot(n.x-r.x,n.y-r.y))}),t}function Fu(e,t,n,o,{name:r,step:i,color:s,halo:l}){let a=Me();if(e.textAlign="center",e.textBaseline="middle",o<9){e.font=`600 12px ${a.font}`,e.fillStyle=a.text,
e.fillText(r,t,n-o-12);return}e.font=`600 ${Math.round(Math.min(14,o*.75))}px ${a.font}`,l&&(e.strokeStyle=a.background,e.lineWidth=3,e.lineJoin="round",e.strokeText(
r,t,n+.5)),e.fillStyle=s,e.fillText(r,t,n+.5),!(o<18||i===void 0)&&(e.font=`11px ${a.font}`,e.fillStyle=a.muted,e.fillText(`step ${i}`,t,n+o+13))}function Br(e,{x:t,y:n},o){e.beginPath(),e.arc(t,n,o,0,2*Math.PI)}function Hu(e,t){return[e.idle,e.computing,e.waiting,e.down][t]??e.idle}function ys(e,t,n,o){let r=Me();
e.strokeStyle=o?r.accent:r.faint,e.lineWidth=2,Br(e,t,n+4),e.stroke()}function Vu(e,t,n,[o,,r],i){let s=Me(),{x:l,y:a}=t,c=s.text;if(e.fillStyle=s.background,Br(
e,t,n),e.fill(),i!==void 0)i!==null&&(e.fillStyle=Po(i),e.fill(),c=i>.55?"#111":"#fff");else if(o===1&&(e.globalAlpha=.25,e.fillStyle=s.computing,e.fill(),e.globalAlpha=
1,r>=0)){let h=-Math.PI/2;e.beginPath(),e.moveTo(l,a),e.arc(l,a,n,h,h+2*Math.PI*Math.min(r,1)),e.fill()}return e.strokeStyle=Hu(s,o),e.lineWidth=n>8?2.5:1.5,Br(
e,t,n),(i===void 0||n>8)&&e.stroke(),o===3&&(e.beginPath(),e.moveTo(l-n*.7,a-n*.7),e.lineTo(l+n*.7,a+n*.7),e.stroke()),c}function Ou(e,t,n,o,r){let i=Me(),{x:s,
y:l}=t;e.fillStyle=r==null?i.background:Po(r),Br(e,t,n),e.fill();let a=-Math.PI/2;e.lineWidth=Math.max(3,n*.3);for(let c of[1,2,0,3]){let h=o.filter(p=>p===c).length/
o.length;h!==0&&(e.strokeStyle=Hu(i,c),e.beginPath(),e.arc(s,l,n,a,a+2*Math.PI*h),e.stroke(),a+=2*Math.PI*h)}n<8||(e.font=`600 ${Math.min(11,n)}px ${i.font}`,e.
textAlign="center",e.textBaseline="middle",e.fillStyle=r!=null&&r<=.55?"#fff":i.text,r!=null&&r>.55&&(e.fillStyle="#111"),e.fillText(String(o.length),s,l+.5))}var Wu=4,ws=.5,Hd=1500,jr=class{constructor(t,n){this.store=t;this.cursor=n;this.#r=new ut("traffic",o=>this.#a({traffic:o}),n.onError),this.#i=new ut("lanes",o=>this.#a(
{lanes:o}),n.onError),t.subscribe(o=>{(o.has("run")||o.has("speed"))&&this.#u(),o.has("playing")&&t.state.playing&&this.#c()})}#e=[];#n=Number.NEGATIVE_INFINITY;#t={};#r;#i;#s=0;#l=0;frames=0;toggle(){
let{playing:t,time:n,run:o}=this.store.state;!t&&n>=o.end&&this.cursor.scrub(0),this.store.set({playing:!t,following:!1,error:""})}eventsAt(t){return this.#f(t)?.
events??[]}spanAt(t,n){let o=this.#f(n)?.spans.get(t);if(!o)return;let r=0,i=o.length;for(;r<i;){let s=r+i>>1;o[s][1]>n?i=s:r=s+1}return o[r]}#f(t){return this.#e.
find(n=>t>=n.from&&t<n.to)}#u(){this.#e=[],this.#t={},this.#n=Number.NEGATIVE_INFINITY}#c(){this.#u(),this.#s=performance.now(),requestAnimationFrame(this.#o)}#o=t=>{
let{playing:n,speed:o,run:r,window:i}=this.store.state;if(!n)return;let s=Math.min((t-this.#s)/1e3,.1);this.#s=t;let l=this.store.state.time;this.#d(l);let a=this.#e.
length===0?l:Math.min(l+s*o,r.end);++this.frames,t-this.#l>120||a===r.end?(this.#l=t,this.cursor.follow(a)):this.store.set({time:a});let c=i[1]-i[0];a>i[1]-c/5&&
i[1]<r.end&&this.cursor.window([a-c/5,a+c*4/5]),a>=r.end?this.store.set({playing:!1,following:r.state===1}):requestAnimationFrame(this.#o)};#d(t){let{recording:n,
run:o,speed:r}=this.store.state,i=this.#e.at(-1),s=i?i.to:Math.floor(t);if(this.#n===s||i&&i.to-t>r*Wu/2)return;this.#n=s;let l=s+Math.max(2,Math.ceil(r*Wu)),a=s-
Math.ceil(r*ws);this.#r.request({recording:n,from:a,to:l,limit:Hd}),this.#i.request({recording:n,from:s,to:l,count:Math.min(o.nodes.length,2e3)||1,columns:600})}#a(t){
this.#t={...this.#t,...t};let{traffic:n,lanes:o}=this.#t;if(!n||!o||o.from!==this.#n||n.to!==o.to)return;let r=new Map;for(let i of o.lanes)i.spans&&r.set(i.node,
i.spans);this.#e=[...this.#e.slice(-1),{from:o.from,to:o.to,events:n.events,spans:r}],this.#t={}}};var Vd=450,Od=200,qr=class{constructor(t,n,o,r){this.store=n;this.player=r;this.#e=new Rn(t,()=>this.#y());let i=this.#a=n.redraw(["run","event","time","moment",
"node","chain","colorMetric"],()=>this.#k());this.#n=new Rn(t,()=>this.#k()),this.#n.canvas.classList.add("front"),this.#u=new ut("traffic",({events:s})=>{this.#f=
s,i()},o.onError),n.subscribe(s=>{s.has("grouped")&&(this.#r=null),["run","grouped","edges"].some(h=>s.has(h))&&this.#h();let{playing:l,event:a,following:c}=n.state;
l||!["event","playing","time","run"].some(h=>s.has(h))||(s.has("event")&&(this.#c={event:a,at:yr.matches||c?0:performance.now()}),this.#g())}),eo(()=>this.#y()),
this.#h(),this.#g(),this.#b()}#e;#n;#t={points:[],groups:[],groupOf:[]};#r=null;#i=0;#s=0;#l=[];#f=[];#u;#c={event:-1,at:0};#o=null;#d=[0,0];#a;#b(){let{canvas:t}=this.#n;
t.addEventListener("pointermove",n=>{this.#o=this.#x(n),t.style.cursor=this.#o===null?"":"pointer",this.#a()}),t.addEventListener("pointerleave",()=>{this.#o=null,
this.#a()}),t.addEventListener("click",n=>{let o=this.#x(n),r=o===null?void 0:this.#v(o);if(r&&!r.open)this.#r=this.#t.groups.indexOf(r),this.#h();else{let{node:i}=this.
store.state;this.store.set({node:o===i?null:o})}})}#g(){let{recording:t,time:n}=this.store.state,o=Math.floor(n);this.#u.request({recording:t,from:o,to:o+1,limit:2e3})}#v(t){
return this.#t.groups[this.#t.groupOf[t]??-1]}#h(){let{run:t,grouped:n,edges:o}=this.store.state;this.#t=Iu(t,n,this.#r);let r=l=>{let a=this.#v(l);return a&&!a.
open?a.members[0]:l},i=new Map;for(let[l,a,,c,h]of t.edges){let p=[r(l),r(a)].sort((b,_)=>b-_);if(p[0]===p[1])continue;let d=i.get(p.join(" "))??0;i.set(p.join(
" "),o==="bytes"?d+c:Math.max(d,h))}let s=1;for(let l of i.values())s=Math.max(s,l);this.#l=[...i].map(([l,a])=>{let[c=0,h=0]=l.split(" ").map(Number),{points:p}=this.#t,
d=.75+(o==="bytes"?1.5:3.5)*Math.sqrt(a/s);return{a:p[c],b:p[h],width:d}}),this.#y(),this.#a()}#_(t){let{width:n,height:o}=this.#e,r=Math.max(1,Math.min(n,o)/2-
this.#i-26),i=Math.min(Math.max(1,(n/2-this.#i-26)/r),1.5);return{x:n/2+t.x*r*i,y:o/2+t.y*r}}#p(t){return this.#_(this.#t.points[t]??{x:0,y:0})}#m(t){let n=this.#v(
t);return n&&!n.open?this.#s:this.#i}#M(){let{width:t,height:n}=this.#e,{groups:o,points:r}=this.#t,i=Math.min(t,n)/2-40,s=a=>{let c=Math.sqrt(t*n/Math.max(a.length,
1)),h=Math.min(24,c*.13,i*zu(a)*.38);return Math.max(2.5,h)},l=o.find(a=>a.open)?.members;this.#i=s(l?.map(a=>r[a])??r),this.#s=s(o)}#x(t){let n=null,o=Number.POSITIVE_INFINITY;
return this.#t.points.forEach((r,i)=>{let{x:s,y:l}=this.#p(i),a=Math.hypot(t.offsetX-s,t.offsetY-l);a<o&&a<Math.max(this.#m(i),8)+3&&([n,o]=[i,a])}),n}#y(){this.#M();
let t=this.#e.clear(),n=this.#l.length>Od;t.strokeStyle=Me().edge,t.globalAlpha=n?Math.min(1,800/this.#l.length):1;for(let{a:o,b:r,width:i}of this.#l)t.lineWidth=
n?.75:i,t.beginPath(),this.#S(t,[this.#_(o),this.#_(r)]),t.stroke();t.globalAlpha=1}#k(){let{run:t,time:n,moment:o,node:r}=this.store.state,i=this.#n.clear();this.#A(
i),this.#t.groups.length===0&&this.#R(i,n),this.#L(i,t);let s=this.#N(i,n);this.#d=wr(o?.values??[]);for(let a of this.#t.groups)a.open||this.#D(i,a,n);let l=[r,
this.#o];t.nodes.forEach((a,c)=>{l.includes(c)||this.#P(i,c,n)});for(let a of new Set(l))a!==null&&this.#P(i,a,n);s&&this.#a()}#w(t,n){let o=this.#p(t),r=this.#p(
n),i=Math.hypot(r.x-o.x,r.y-o.y)||1,s=Math.min(4,this.#i/4),[l,a]=[(r.x-o.x)/i,(r.y-o.y)/i],[c,h]=[this.#m(t)+1,this.#m(n)+1];return[{x:o.x+l*c-a*s,y:o.y+a*c+l*
s},{x:r.x-l*h-a*s,y:r.y-a*h+l*s}]}#S(t,[n,o]){t.moveTo(n.x,n.y),t.lineTo(o.x,o.y)}#A(t){let{node:n,run:o}=this.store.state;if(n!==null){t.strokeStyle=Me().faint,
t.lineWidth=2,t.beginPath();for(let[r,i]of o.edges)(r===n||i===n)&&this.#S(t,[this.#p(r),this.#p(i)]);t.stroke()}}#C(t,n){let{playing:o,moment:r}=this.store.state,
i=o?this.player.spanAt(t,n):void 0;if(i)return[i[2],i[3],(n-i[0])/Math.max(i[1]-i[0],1)];let s=r?.nodes[t];return s?[s[0],s[1],-1]:[0,-1,-1]}#R(t,n){t.strokeStyle=
Me().waiting,t.fillStyle=Me().waiting,t.lineWidth=2,this.store.state.run.nodes.forEach((o,r)=>{let[i,s]=this.#C(r,n);if(i!==2||s<0)return;let[l,a]=this.#w(r,s);
t.setLineDash([2,5]),t.beginPath(),this.#S(t,[l,a]),t.stroke(),t.setLineDash([]);let c=Math.atan2(a.y-l.y,a.x-l.x),h=Math.min(8,this.#i*.6);t.beginPath(),t.moveTo(
a.x,a.y);for(let p of[-.5,.5])t.lineTo(a.x-h*Math.cos(c+p),a.y-h*Math.sin(c+p));t.fill()})}#L(t,n){let o=this.store.state.chain.at(-1),r=o===void 0?[]:un.get(o)??
[],i=new Map(n.nodes.map((s,l)=>[s.id,l]));t.strokeStyle=Me().accent,r.slice(-60).forEach((s,l,a)=>{let c=i.get(s.source),h=i.get(s.destination);c===void 0||h===
void 0||c===h||(t.globalAlpha=.15+.85*((l+1)/a.length)**3,t.lineWidth=3,t.beginPath(),this.#S(t,this.#w(c,h)),t.stroke())}),t.globalAlpha=1}#N(t,n){let{playing:o,
speed:r,event:i}=this.store.state,s=Math.min(6,Math.max(1.2,this.#i*.3));if(o){for(let[,a,c,h,p,d]of this.player.eventsAt(n)){let b=Math.max(d-p,r*ws),_=(n-p)/b;
c>=0&&_>0&&_<1&&this.#T(t,a,c,h,_,s)}return!1}let l=1-(performance.now()-this.#c.at)/Vd;for(let[a,c,h,p,d,b,_]of this.#f)h<0||(a===i&&this.#c.event===i&&l>0?this.#T(
t,c,h,p,1-l**2,s*1.3):a>i&&(_??0)<=i&&this.#T(t,c,h,p,Math.min(.9,Math.max(.1,b>d?(n-d)/(b-d):.5)),s));return l>0}#T(t,n,o,r,i,s){let[l,a]=this.#w(o,r),c=l.x+(a.
x-l.x)*i,h=l.y+(a.y-l.y)*i,{kinds:p,background:d}=Me();t.fillStyle=p[xn(this.store.state.run,n)]??"",t.strokeStyle=d,t.lineWidth=1,t.beginPath(),t.arc(c,h,s,0,2*
Math.PI),t.fill(),t.stroke()}#E(t){let{colorMetric:n,moment:o}=this.store.state;if(!n)return;let r=t.map(a=>o?.values?.[a]).filter(a=>a!=null);if(r.length===0)return null;
let[i,s]=this.#d,l=r.reduce((a,c)=>a+c,0)/r.length;return s>i?(l-i)/(s-i):.5}#D(t,n,o){let{node:r}=this.store.state,i=this.#_(n),s=this.#s;for(let a of[this.#o,
r])a!==null&&n.members.includes(a)&&ys(t,i,s+2,a===r);let l=n.members.map(a=>this.#C(a,o)[0]);Ou(t,i,s,l,this.#E(n.members))}#P(t,n,o){let r=this.#v(n);if(r&&!r.
open)return;let{moment:i,node:s,run:l}=this.store.state,a=this.#p(n),c=this.#i,h=n===s||n===this.#o;h&&ys(t,a,c,n===s);let p=this.#C(n,o),d=this.#E([n]),b=Vu(t,
a,c,p,d);c<9&&!h||Fu(t,a.x,a.y,c,{name:String(l.nodes[n]?.id??n),step:i?.nodes[n]?.[2],color:b,halo:d===void 0&&p[2]>=0})}};var Wd=[["space","play or pause"],["\u2192  \u2190","next or previous event"],["shift \u2192  \u2190","next or previous round"],["home  end","go to the start or\
 end"],[",  .","slower, faster"],["+  \u2212  0","zoom in, zoom out, whole run"],["\u2191  \u2193","select a node"],["w","show the causal chain"],["f","fork the\
 run at this event"],["p","pin this event for comparison"],["m","bookmark this event"],["l","follow a live run"],["g","toggle node grouping"],["a","toggle messa\
ges in the timeline"],["/","enter a debugger command"],["esc","clear the selection"],["t","toggle dark mode"]];function Gu({store:e,tour:t}){let{help:n}=Te(e,"h\
elp");if(!n)return null;let o=()=>e.set({help:!1});return g(to,{label:"Help",close:o,children:[g("h2",{children:"Using the viewer"}),g("p",{children:"Circles ar\
e nodes; they fill while they compute a gradient. Dots on edges are messages in flight. A dotted arrow points from a blocked node to the node it is waiting for.\
 The chart plots a metric over the whole run; the timeline shows the highlighted range, with one lane per node."}),g("p",{children:"Drag on the chart to select \
a range. On the timeline, drag to seek and scroll to zoom."}),g("dl",{class:"keys",children:Wd.map(([r,i])=>[g("dt",{children:g("kbd",{children:r})}),g("dd",{children:i})])}),
g("button",{type:"button",autofocus:!0,onClick:o,children:"Close"})," ",e.state.capabilities.tour&&g("button",{type:"button",onClick:t,children:"Take the tour"}),
" ",g("a",{class:"muted",href:"/licenses.txt",children:"Licenses"})]})}function Uu(){let e=document.getElementById("prompt");e.value="mark ",e.focus()}function Gd({store:e,cursor:t,revision:n}){let{recording:o}=Te(e,"recording"),[r,
i]=ye([]);return ct(()=>{ce("command",{recording:o,event:0,line:"marks"}).then(s=>i(s.answer.marks)).catch(t.onError)},[o,n]),r.length===0?null:g("p",{class:"ma\
rks",children:r.map(s=>g("button",{type:"button",title:`event ${s.event}`,onClick:()=>void t.go(`goto ${s.mark}`),children:s.mark}))})}function Bu({store:e,cursor:t}){
let[n,o]=ye(0),[r,i]=ye({text:"",isError:!1}),[s,l]=ye([]),a=Xn([]),c=Xn(0),h=Xn(null),p=async()=>{let _=h.current?.value.trim()??"";if(!_)return i({text:"",isError:!1});
a.current.push(_),c.current=0,l([]),i({text:"\u2026",isError:!1});try{let w=await t.command(_);i({text:w?.text??"",isError:!1}),_.startsWith("mark")&&o(n+1)}catch(w){
i({text:w.message,isError:!0})}},d=async _=>{let{recording:w}=e.state,x=_.value,{words:S}=await ce("words",{recording:w,line:x}),k=x.slice(0,Math.max(x.lastIndexOf(
" "),x.lastIndexOf("	"))+1),T=S[0]??"";for(let C of S)for(;!C.startsWith(T);)T=T.slice(0,-1);k.length+T.length>x.length&&(_.value=k+T+(S.length===1?" ":"")),l(S.
length>1?S:[])};return g("section",{class:"prompt",children:[g(Gd,{store:e,cursor:t,revision:n}),g("label",{children:[g("span",{"aria-hidden":"true",children:"\u203A"}),
g("input",{ref:h,id:"prompt","aria-label":"Debugger command",placeholder:"until staleness > 4",spellcheck:!1,autocomplete:"off",onKeyDown:_=>{let w=_.currentTarget;
if(_.stopPropagation(),_.key==="Enter")p();else if(_.key==="Tab"&&w.value&&!_.shiftKey)d(w).catch(t.onError);else{if(_.key==="Escape")return w.blur();if(_.key===
"ArrowUp"||_.key==="ArrowDown"){let x=a.current;c.current=Math.min(x.length,Math.max(0,c.current+(_.key==="ArrowUp"?1:-1))),w.value=x[x.length-c.current]??""}else
return}_.preventDefault()}}),g("kbd",{children:"/"})]}),s.length>0&&g("p",{class:"completions",children:s.slice(0,60).join("  ")}),r.text&&g("pre",{class:r.isError?
"error":"",role:"status",children:r.text})]})}function ju(e,t,n){let o=i=>{let{node:s,run:l}=e.state,a=l.nodes.length;e.set({node:s===null?i>0?0:a-1:(s+i+a)%a})},r={" ":()=>n.toggle(),ArrowRight:i=>void t.go(
i?"step round":"step"),ArrowLeft:i=>void t.go(i?"back round":"back"),Home:()=>void t.go("goto start"),End:()=>void t.go("goto end"),",":()=>Ao(e,-1),".":()=>Ao(
e,1),"+":()=>t.zoom(.5),"=":()=>t.zoom(.5),"-":()=>t.zoom(2),0:()=>t.window([0,e.state.run.end]),ArrowDown:()=>o(1),ArrowUp:()=>o(-1),w:()=>void t.why(),f:()=>e.
set({forking:e.state.capabilities.fork}),p:()=>hs(e),m:()=>Uu(),l:()=>hr(e),g:()=>e.set({grouped:!e.state.grouped}),a:()=>e.set({arrows:!e.state.arrows}),t:()=>_r(),
"/":()=>document.getElementById("prompt")?.focus(),"?":()=>e.set({help:!e.state.help}),Escape:()=>e.set(e.state.help?{help:!1}:{node:null,chain:[],tour:null,error:""})};
addEventListener("keydown",i=>{let s=i.target;if(i.ctrlKey||i.metaKey||i.altKey||s.closest("input, select, textarea")||i.key===" "&&s.closest("button"))return;let l=r[i.
key];l&&(i.preventDefault(),l(i.shiftKey))})}var Ud=["recording","event","node","from","to"],Bd=["metric","colorMetric"];function qu(){let e=new URLSearchParams(location.hash.slice(1)),t={};for(let n of Ud){
let o=Number.parseInt(e.get(n)??"",10);Number.isSafeInteger(o)&&(t[n]=o)}for(let n of Bd){let o=e.get(n);o!==null&&(t[n]=o)}return t}function jd({recording:e,event:t,
node:n,metric:o,colorMetric:r,window:i}){let s=new URLSearchParams;return e>0&&s.set("recording",String(e)),s.set("event",String(t)),n!==null&&s.set("node",String(
n)),o&&s.set("metric",o),r&&s.set("colorMetric",r),s.set("from",String(i[0])),s.set("to",String(i[1])),`#${s}`}function Yu(e){let t;e.subscribe(()=>{clearTimeout(
t),t=setTimeout(()=>{e.state.playing||history.replaceState(null,"",jd(e.state))},250)})}function mo({values:e,width:t,height:n,label:o,scale:r=1,signed:i=!1}){let s=Xn(null);return ct(()=>{let l=s.current?.getContext("2d");if(!l)return;let a=l.createImageData(
t,n),c=t*n,h=e.reduce((p,d)=>Math.max(p,Math.abs(d??0)),1e-30);for(let p=0;p<c;++p){let d=i?qd(Po(.5+.5*(e[p]??0)/h)):[0,1,2].map(b=>e[e.length>=3*c?p+b*c:p]??0);
a.data.set([...d,255],4*p)}l.putImageData(a,0,0)},[e,t,n]),g("canvas",{ref:s,class:"pixels",role:"img","aria-label":o,title:o,width:t,height:n,style:{width:t*r,
height:n*r}})}function qd(e){return(e.match(/\d+/g)??[]).map(Number)}var Yd=64,go={width:11,height:56};function Kd({layer:e}){let t=Math.max(...e.histogram,1),n=e.histogram.length*go.width;return g("svg",{class:"histogram",viewBox:`\
0 0 ${n} ${go.height}`,role:"img","aria-label":`Histogram of ${e.name}`,children:e.histogram.map((o,r)=>{let i=o===0?0:1+(go.height-1)*(o/t);return g("rect",{x:r*
go.width,y:go.height-i,width:go.width-1,height:i,children:g("title",{children:o})})})})}function Jd({layer:e}){let{values:t,shape:n}=e;if(!t)return null;let[o=1,
r=1,i=1,s=1]=n;if(n.length===4&&i*s>1){let l=i*s,a=Math.min(Yd,o*r);return g("div",{class:"maps",children:Array.from({length:a},(c,h)=>g(mo,{values:t.slice(h*l,
(h+1)*l),width:s,height:i,scale:Math.max(2,Math.floor(30/s)),label:`Kernel from channel ${h%r} to ${Math.floor(h/r)}`,signed:!0}))})}return n.length!==2||o*r<16?
null:g(mo,{values:t,width:r,height:o,scale:Math.min(8,300/r),label:`${e.name}: one row per output`,signed:!0})}function Ku({layer:e}){return g("div",{class:"lay\
er",children:[g("p",{class:"muted",children:[e.name," \xB7 ",e.shape.join(" \xD7 "),e.no_numbers>0&&` \xB7 ${e.no_numbers} non-finite values`]}),g(Kd,{layer:e}),
g("p",{class:"ends muted",children:[g("span",{children:je(e.min)}),g("span",{children:je(e.max)})]}),g(Jd,{layer:e})]})}var Qd=[["weights","parameters"],["grad","gradient"],["optimizer","optimizer"],["buffers","buffers"]];async function Zd(e,t,n,o){let[r,i]=o.split(" ");if(r==="m\
ean")return{of:"mean"};if(r==="node")return{to:{...Ju(e,n),node:Number(i)}};if(r==="pinned"&&e.pinned)return{to:{...e.pinned,node:t}};if(r==="run"){let s=Number(
i),l=await ce("moment",{recording:s,time:Math.floor(e.time)});return{to:{recording:s,event:l.event??0,node:t}}}return{}}var Ju=({recording:e},t)=>({recording:e,
event:t});function Xd({store:e,cursor:t,id:n}){let{result:o}=mr(e,`when ${n}`),r=o?.answer.event;return r?g("p",{class:"muted",children:["Last updated when node\
 ",n," ",kr(r),","," ",g("button",{type:"button",class:"link",onClick:()=>void t.go(`goto ${r.sequence}`),children:["event ",r.sequence]})]}):null}function Qu({
store:e,cursor:t,node:n}){let{run:o,recordings:r,recording:i,pinned:s,capabilities:l}=e.state,[a,c]=ye("weights"),[h,p]=ye(""),[d,b]=ye(""),[_,w]=ye(0);ct(()=>p(
""),[i]);let{response:x,error:S}=gr(e,`${n} ${a} ${h} ${d} ${_}`,async(N,V)=>ce("layers",{...Ju(N,V),node:n,kind:a,layer:d,...await Zd(N,n,V,h)})),k=()=>void ce(
"command",{recording:i,event:0,line:"exact on"}).then(()=>w(_+1)).catch(t.onError),T=x?.layers??[],C=T.find(N=>N.name===d),D=N=>h?N.distance:N.norm,A=Math.max(...T.
map(N=>D(N)??0),1e-30),W=o.nodes[n]?.id??n;return g(Be,{children:[g("div",{class:"choice",children:[g("select",{"aria-label":"State",value:a,onChange:N=>c(N.currentTarget.
value),children:Qd.map(([N,V])=>g("option",{value:N,children:V}))}),g("select",{"aria-label":"Compared with",value:h,onChange:N=>p(N.currentTarget.value),children:[
g("option",{value:"",children:"norm"}),a==="weights"&&g("option",{value:"mean",children:"distance to the mean"}),s&&g("option",{value:"pinned",children:"distanc\
e to the pinned event"}),r.map((N,V)=>V!==i&&g("option",{value:`run ${V}`,children:["distance to ",kn(r,V)]})),o.nodes.slice(0,500).map((N,V)=>V!==n&&g("option",
{value:`node ${V}`,children:["distance to node ",N.id]}))]})]}),S&&g("p",{class:"muted",children:S}),l.exact&&(S||x&&!x.exact)&&g("p",{class:"muted",children:[x&&
!S&&`Showing the snapshot at event ${x.event}. `,g("button",{type:"button",class:"link",onClick:k,children:"Re-execute for the exact state"})]}),T.length>0&&g("\
table",{children:g("tbody",{children:T.map(N=>g("tr",{"aria-current":N.name===d,children:[g("td",{children:g("button",{type:"button",class:"link",onClick:()=>b(
N.name===d?"":N.name),children:N.name})}),g("td",{class:"number",children:je(D(N))}),g("td",{class:"bars",children:g("meter",{min:0,max:A,value:D(N)??0,"aria-la\
bel":N.name})})]}))})}),C&&g(Ku,{layer:C}),a==="weights"&&g(Xd,{store:e,cursor:t,id:W})]})}function Zu(e){return String(e).replace(" ","\u2423").replace(`
`,"\u21B5").replace("	","\u21E5")}function Xu({store:e,node:t}){let{response:n,error:o}=gr(e,String(t),({recording:l},a)=>ce("predictions",{recording:l,event:a,
node:t}));if(o)return g("p",{class:"muted",children:o});if(!n)return g("p",{class:"muted",children:"Loading the data\u2026"});let[r=1,i=1]=n.shape.slice(-2),s=n.
samples.filter(l=>l.classes?.[0]?.[0]===l.target).length;return g(Be,{children:[n.samples[0]?.classes&&g("p",{class:"muted",children:[s," of ",n.samples.length,
" test samples classified correctly."]}),g("ul",{class:"samples",children:n.samples.map(({pixels:l,context:a,target:c,classes:h,output:p})=>g("li",{class:h&&h[0]?.[0]!==
c?"wrong":"",children:[l&&g(mo,{values:l,width:i,height:r,scale:Math.max(1,56/i),label:`True class: ${c}`}),a&&g("samp",{children:[a,g("mark",{children:Zu(c)})]}),
h?h.map(([d,b])=>g("span",{"aria-current":d===c,children:[Zu(d)," ",g("meter",{min:0,max:1,value:b})]})):`${je(p)} (target ${je(Number(c))})`]}))}),n.maps&&g(Be,
{children:[g("p",{class:"muted",children:["Activations of ",n.maps.layer," for the first sample:"]}),g("div",{class:"maps",children:n.maps.maps.map((l,a)=>g(mo,
{values:l,width:n.maps?.width??1,height:n.maps?.height??1,scale:Math.max(1,44/(n.maps?.width??1)),label:`Channel ${a}`}))})]})]})}var ep=["Parameters","Predictions","Inbox","Links","Options"];function ec({store:e,cursor:t}){let{node:n,run:o,moment:r,capabilities:i}=Te(e,"node","run","momen\
t"),[s,l]=ye("Parameters");if(n===null)return null;let a=o.nodes[n],c=r?.nodes[n];if(!a)return null;let p=["idle","computing a gradient",`waiting${c&&c[1]>=0?` \
for node ${o.nodes[c[1]]?.id}`:""}`,"down"][c?.[0]??0];return g("section",{children:[g("div",{class:"title",children:[g("h2",{children:["Node ",a.id]}),g("butto\
n",{type:"button",class:"plain","aria-label":"Close",onClick:()=>e.set({node:null}),children:"\xD7"})]}),g("p",{class:"muted",children:[Ne(a.role)," \xB7 ",p," \
\xB7 step ",c?.[2]??0," \xB7"," ",c?.[3]??0," inbound"]}),g("div",{role:"tablist",class:"tabs",children:ep.filter(d=>d!=="Predictions"||i.predict).map(d=>g("but\
ton",{type:"button",role:"tab","aria-selected":d===s,onClick:()=>l(d),children:d}))}),s==="Parameters"&&g(Qu,{store:e,cursor:t,node:n}),s==="Predictions"&&g(Xu,
{store:e,node:n}),s==="Inbox"&&g(tp,{store:e,id:a.id}),s==="Links"&&g(np,{store:e,node:n}),s==="Options"&&g(op,{store:e,id:a.id})]})}function tp({store:e,id:t}){
let{result:n,error:o}=mr(e,`show ${t} inbox`),r=n?.answer.inbox??[];return o?g("p",{class:"muted",children:o}):n&&r.length===0?g("p",{class:"muted",children:"No\
 pending messages."}):g("table",{children:g("tbody",{children:r.slice(0,50).map(i=>g("tr",{children:[g("td",{children:Ne(i.kind)}),g("td",{children:i.source>=0&&
i.source!==i.destination?`from ${i.source}`:"local"}),g("td",{class:"number",children:["at ",de(i.time)]})]}))})})}function np({store:e,node:t}){let{run:n}=e.state,
o=n.edges.filter(([r,i])=>r===t||i===t);return g("table",{children:[g("thead",{children:g("tr",{children:[g("th",{children:"edge"}),g("th",{class:"number",children:"\
messages"}),g("th",{class:"number",children:"sent"}),g("th",{class:"number",children:"mean latency"})]})}),g("tbody",{children:o.slice(0,200).map(([r,i,s,l,a])=>g(
"tr",{children:[g("td",{children:g("button",{type:"button",class:"link",onClick:()=>e.set({node:r===t?i:r}),children:r===t?`to ${n.nodes[i]?.id}`:`from ${n.nodes[r]?.
id}`})}),g("td",{class:"number",children:s}),g("td",{class:"number",children:xr(l)}),g("td",{class:"number",children:de(a)})]}))})]})}function op({store:e,id:t}){
let{recording:n}=e.state,{result:o,error:r}=To(n,0,`show ${t} options`);return g("pre",{children:o?.text??r})}var rp=13,ip=32,sp=4e3,lp=6,Yr=class{constructor(t,n,o,r){this.container=t;this.tip=n;this.store=o;this.cursor=r;this.#l=document.createElement("div"),this.#l.className=
"spacer";let i=o.redraw(["run","revision","event","time","window","node","chain","hover","arrows"],()=>this.#_());this.#e=new Rn(t,()=>{this.#a(),this.#f(),this.#_()}),
t.append(this.#l),this.#r=new ut("lanes",s=>{this.#n=s,i()},r.onError),this.#i=new ut("traffic",s=>{this.#t=s,i()},r.onError),o.subscribe(s=>{s.has("run")&&(this.#u(),
this.#n=null,this.#t=null,this.container.scrollTop=0),(s.has("window")||s.has("run")||s.has("revision"))&&this.#a(),s.has("node")&&this.#f()}),t.addEventListener(
"scroll",()=>this.#a()),this.#u(),this.#M()}#e;#n=null;#t=null;#r;#i;#s=null;#l;#f(){let{node:t}=this.store.state;if(t===null)return;let n=t*this.#o,o=this.#e.height-
zt-this.#o;(n<this.container.scrollTop||n>this.container.scrollTop+o)&&(this.container.scrollTop=n-o/2)}#u(){this.container.style.setProperty("--lanes",String(this.#c))}get#c(){
return this.store.state.run.nodes.length}get#o(){let t=(this.#e.height-zt-2)/Math.max(this.#c,1);return Math.min(ip,Math.max(rp,t))}get#d(){return Math.floor(this.
container.scrollTop/this.#o)}#a(){let{recording:t,window:n}=this.store.state,[o,r]=n,i=Math.min(4e3,Math.max(1,Math.floor((this.#e.width-ot)/2))),s=Math.ceil(this.#e.
height/this.#o)+1;this.#l.style.height=`${Math.max(0,this.#o*this.#c+zt-this.#e.height)}px`,this.#r.request({recording:t,from:o,to:r,first:this.#d,count:Math.min(
2e3,s),columns:i}),this.#i.request({recording:t,from:o,to:r,limit:sp})}#b(t){let[n,o]=this.store.state.window;return ot+(t-n)/(o-n)*(this.#e.width-ot)}#g(t){let[
n,o]=this.store.state.window;return n+(t-ot)/(this.#e.width-ot)*(o-n)}#v(t){return zt+(t-this.#d+.5)*this.#o}#h(){return{width:this.#e.width,height:this.#e.height,
laneHeight:this.#o,first:this.#d,x:t=>this.#b(t),y:t=>this.#v(t)}}#_(){let t=this.#e.clear(),{width:n,height:o}=this.#e,{time:r,hover:i,run:s}=this.store.state,
l=Me();t.save(),t.beginPath(),t.rect(ot,0,n-ot,o),t.clip();let a=this.#h(),{state:c}=this.store;hu(t,a,c),this.#n&&pu(t,a,this.#n),this.#t&&mu(t,a,this.#t,c),gu(
t,a,c);let h=Math.min(o,zt+this.#o*s.nodes.length);i!==null&&this.#p(t,i,l.faint,h),this.#p(t,r,l.accent,h),t.fillStyle=l.accent,t.beginPath();let p=this.#b(r);
t.moveTo(p-5,0),t.lineTo(p+5,0),t.lineTo(p,8),t.fill(),t.restore(),du(t,a,c)}#p(t,n,o,r){t.strokeStyle=o,t.lineWidth=1.5,t.beginPath(),t.moveTo(this.#b(n),0),t.
lineTo(this.#b(n),r),t.stroke()}#m(t,n){if(!this.#t?.whole)return null;let o=null,r=lp;for(let i of this.#t.events){let s=Math.abs(this.#b(i[5])-t);s<=r&&Math.abs(
this.#v(i[3])-n)<this.#o/2&&([o,r]=[i,s])}return o}#M(){let t=this.#e.canvas,n=!1;t.addEventListener("pointerdown",r=>{if(r.button!==0)return;if(r.offsetX<ot){let s=this.#y(
r.offsetY);this.store.set({node:s===this.store.state.node?null:s});return}t.setPointerCapture(r.pointerId),n=!0,this.store.set({playing:!1});let i=this.#m(r.offsetX,
r.offsetY);i?this.cursor.visit(i[0]).catch(this.cursor.onError):this.cursor.scrub(this.#g(r.offsetX))}),t.addEventListener("pointermove",r=>{this.#s={x:r.offsetX,
y:r.offsetY},n&&r.movementX!==0&&this.cursor.scrub(this.#g(r.offsetX)),this.store.set({hover:r.offsetX<ot?null:this.#g(r.offsetX)}),this.#k(r)});let o=()=>{n=!1};
t.addEventListener("pointerup",o),t.addEventListener("pointercancel",o),t.addEventListener("pointerleave",()=>{this.#s=null,this.tip.hidden=!0,this.store.set({hover:null})}),
t.addEventListener("dblclick",()=>this.cursor.window([0,this.store.state.run.end])),t.addEventListener("wheel",r=>this.#x(r),{passive:!1})}#x(t){let n=this.#o*this.#c+
zt>this.#e.height+1,[o,r]=this.store.state.window;if(Math.abs(t.deltaX)>Math.abs(t.deltaY)||t.shiftKey){let i=(t.deltaX||t.deltaY)/this.#e.width*(r-o);this.cursor.
window([o+i,r+i])}else{if(n&&!t.ctrlKey&&!t.metaKey&&!t.altKey)return;this.cursor.zoom(Math.exp(t.deltaY/400),this.#g(t.offsetX))}t.preventDefault()}#y(t){let n=this.#d+
Math.floor((t-zt)/this.#o);return t>zt&&n<this.#c?n:null}#k(t){let n=this.#s&&t.offsetX>ot?this.#w(t.offsetX,t.offsetY):"";this.tip.hidden=n==="",this.tip.textContent=
n;let o=Math.min(t.clientX+14,innerWidth-this.tip.offsetWidth-8);this.tip.style.transform=`translate(${o}px, ${t.clientY-this.tip.offsetHeight-12}px)`}#w(t,n){let{
run:o}=this.store.state,r=w=>o.nodes[w]?.id??w,i=this.#m(t,n);if(i){let[w,x,S,k,T,C]=i,D=S>=0?` from node ${r(S)}, latency ${de(C-T)}`:"";return`#${w} ${Ne(o.kinds[x]??
"")}${D} \u2192 node ${r(k)}`}let s=this.#y(n),l=this.#g(t),c=this.#n?.lanes.find(w=>w.node===s)?.spans?.find(([w,x])=>l>=w&&l<x);if(!c||s===null)return"";let[h,
p,d,b]=c,_=["idle","computing a gradient",b<0?"waiting":`waiting for node ${r(b)}`,"down"][d];return`node ${r(s)} ${_}, ${de(p-h)}`}};var xs=[{title:"Four nodes train one model",text:"Each circle is a node. It fills while the node computes a gradient. The dots are messages: parameters in fligh\
t to a neighbor.",selector:".graph",onEnter:({store:e,player:t})=>{e.set({node:null,chain:[]}),e.state.playing||t.toggle()}},{title:"Stragglers",text:"Node 2 is\
 slow. Its neighbors block until its parameters arrive. A dotted arrow points from each blocked node to the node it is waiting for.",selector:".graph",onEnter:({
cursor:e})=>e.go("goto 24ms")},{title:"Timeline",text:"Each node has a lane: blue is compute time, yellow is wait time. Drag to seek, scroll to zoom, or click a\
n event to jump to it.",selector:".timeline",onEnter:({cursor:e,store:t})=>e.window([0,Math.min(t.state.run.end,12*t.state.run.pace)])},{title:"Causal chain",text:"\
Every event records its cause. Follow the chain backward to find the nodes that delayed this event.",selector:".aside",onEnter:async({cursor:e})=>{await e.go("g\
oto 100ms"),await e.why()}},{title:"Node inspector",text:"Click a node to inspect its parameters by layer, its pending messages, and its predictions on test ima\
ges.",selector:".aside",onEnter:({store:e})=>e.set({chain:[],node:2})},{title:"Metrics",text:"The chart plots any recorded metric over the whole run. Drag to se\
lect the range that the timeline shows.",selector:".chart",onEnter:({store:e})=>e.set({node:null})},{title:"Forking",text:"Press f to branch the run at the curr\
ent event with new settings, such as a slower link or a node crash. The chart compares both runs. Press ? for all shortcuts.",selector:".aside"}];function tc({store:e,
cursor:t,player:n,end:o}){let{tour:r}=Te(e,"tour"),i=r===null?void 0:xs[r];if(ct(()=>{if(!i)return;vr("toured","yes"),i.onEnter?.({store:e,cursor:t,player:n});let l=document.
querySelector(i.selector);return l?.classList.add("tour-target"),()=>l?.classList.remove("tour-target")},[r]),r===null||!i)return null;let s=r===xs.length-1;return g(
"section",{class:`tour ${i.selector===".aside"?"":"right"}`,role:"dialog","aria-label":"Tour","aria-live":"polite",children:[g("p",{class:"muted",children:[r+1,
" of ",xs.length]}),g("h2",{children:i.title}),g("p",{children:i.text}),g("p",{children:[r>0&&g("button",{type:"button",onClick:()=>e.set({tour:r-1}),children:"\
Back"})," ",g("button",{type:"button",class:"play",onClick:()=>s?o():e.set({tour:r+1}),children:s?"Done":"Next"})," ",!s&&g("button",{type:"button",class:"plain",
onClick:o,children:"Skip"})]})]})}var ap=250;function nc(e,t,n){let o=c=>c!==void 0&&e.metrics.includes(c)?c:void 0,{window:r,speed:i}=ur(e),{from:s,to:l}=n,a=s!==void 0&&l!==void 0&&l>s;return{
recording:t,run:e,following:e.state===1&&n.event===void 0,grouped:e.nodes.length>ap,event:Math.min(Math.max(n.event??0,e.first-1),e.first+e.events-1),time:0,playing:!1,
speed:i,window:a?[s,l]:r,node:n.node!==void 0&&n.node>=0&&n.node<e.nodes.length?n.node:null,chain:[],metric:o(n.metric)??cr(e),colorMetric:o(n.colorMetric)??"",
moment:null,error:""}}function up({window:e,node:t,metric:n,colorMetric:o}){let[r,i]=e;return{from:r,to:i,metric:n,colorMetric:o,...t===null?{}:{node:t}}}function yt(e,t,n="\
div"){let o=document.createElement(n);return o.className=e,t.append(o),o}async function cp(){Pl();let e=qu(),t=()=>ce("recordings",{}),{recordings:n,can:o}=await t(),
r=Math.min(Math.max(e.recording??0,0),n.length-1),i=await ce("run",{recording:r}),s=new ar({recordings:n,capabilities:o,revision:0,hover:null,arrows:!0,edges:"b\
ytes",pinned:null,help:!1,forking:!1,tour:null,...nc(i,r,e)}),l=new Hr(s),a=new jr(s,l),c=new fr(s,l),h=async(z,q={})=>{try{s.set({playing:!1});let G=await ce("\
run",{recording:z});s.set({recordings:(await t()).recordings,...nc(G,z,q)}),l.refresh()}catch(G){l.onError(G)}},p=null,d=async()=>{s.set({help:!1,playing:!1});try{
let{recording:z}=await ce("tour",{});p=s.state.recording,await h(z),s.set({tour:0})}catch(z){l.onError(z)}},b=()=>{s.set({tour:null}),p!==null&&h(p),p=null},_=document.
body;document.title=`${i.name} \u2013 CaPS`;let w=yt("top",_),x=yt("stage",_,"main"),S=yt("graph",x),k=yt("legend-container",S),T=yt("aside",x,"aside"),C=yt("mi\
ddle",_),D=yt("chart",_),A=yt("chart-toolbar",D),W=yt("plot",D),N=yt("timeline",_),V=yt("tip",_),O=yt("help",_);V.hidden=!0;let L,J=o.tour&&Eo("toured")===void 0;
if(wn(g(Nl,{store:s,open:z=>void h(z),tour:J?()=>void d():null}),w),wn(g($l,{store:s}),k),wn(g(Dl,{store:s,cursor:l,player:a}),C),wn(g(vu,{store:s,cursor:l,chart:()=>L}),
A),wn(g(Be,{children:[g(Gu,{store:s,tour:()=>void d()}),g(_u,{store:s,open:async(z,q)=>{await h(z,up(s.state)),await c.seekWhenAvailable(q)}}),g(tc,{store:s,cursor:l,
player:a,end:b})]}),O),wn(g(Be,{children:[g(ec,{store:s,cursor:l}),g(bu,{store:s,cursor:l}),g(Bu,{store:s,cursor:l})]}),T),new qr(S,s,l,a),new Yr(N,V,s,l),L=new Vr(
W,s,l),ju(s,l,a),Yu(s),i.events!==0){if(l.refresh(),i.name==="tour"&&Eo("toured")===void 0)return s.set({tour:0});e.event!==void 0?await l.go(e.event<i.first?"g\
oto start":`goto ${e.event}`):!yr.matches&&!s.state.following&&a.toggle()}}cp().catch(e=>{yt("failed",document.body,"p").textContent=e.message});})();
