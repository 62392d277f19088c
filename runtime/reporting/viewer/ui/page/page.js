"use strict";(()=>{var ir,ut,ol,Lc,sn,Xs,rl,il,bi,Xo,ko,sl,yi,_i,wi,Nc,nr={},or=[],Rc=/acit|ex(?:s|g|n|p|$)|rph|grid|ows|mnc|ntw|ine[ch]|zoo|^ord|itera/i,sr=Array.isArray;function Je(t,e){
for(var n in e)t[n]=e[n];return t}function xi(t){t&&t.parentNode&&t.parentNode.removeChild(t)}function Dc(t,e,n){var o,r,i,s={};for(i in e)i=="key"?o=e[i]:i=="r\
ef"?r=e[i]:s[i]=e[i];if(arguments.length>2&&(s.children=arguments.length>3?ir.call(arguments,2):n),typeof t=="function"&&t.defaultProps!=null)for(i in t.defaultProps)
s[i]===void 0&&(s[i]=t.defaultProps[i]);return tr(t,s,o,r,null)}function tr(t,e,n,o,r){var i={type:t,props:e,key:n,ref:o,__k:null,__:null,__b:0,__e:null,__c:null,
constructor:void 0,__v:r??++ol,__i:-1,__u:0};return r==null&&ut.vnode!=null&&ut.vnode(i),i}function Jt(t){return t.children}function er(t,e){this.props=t,this.context=e}function wn(t,e){if(e==null)return t.__?wn(t.__,t.__i+1):null;for(var n;e<t.__k.length;e++)
if((n=t.__k[e])!=null&&n.__e!=null)return n.__e;return typeof t.type=="function"?wn(t):null}function $c(t){if(t.__P&&t.__d){var e=t.__v,n=e.__e,o=[],r=[],i=Je({},
e);i.__v=e.__v+1,ut.vnode&&ut.vnode(i),ki(t.__P,i,e,t.__n,t.__P.namespaceURI,32&e.__u?[n]:null,o,n??wn(e),!!(32&e.__u),r),i.__v=e.__v,i.__.__k[i.__i]=i,fl(o,i,r),
e.__e=e.__=null,i.__e!=n&&ll(i)}}function ll(t){if((t=t.__)!=null&&t.__c!=null)return t.__e=t.__c.base=null,t.__k.some(function(e){if(e!=null&&e.__e!=null)return t.
__e=t.__c.base=e.__e}),ll(t)}function tl(t){(!t.__d&&(t.__d=!0)&&sn.push(t)&&!rr.__r++||Xs!=ut.debounceRendering)&&((Xs=ut.debounceRendering)||rl)(rr)}function rr(){
try{for(var t,e=1;sn.length;)sn.length>e&&sn.sort(il),t=sn.shift(),e=sn.length,$c(t)}finally{sn.length=rr.__r=0}}function al(t,e,n,o,r,i,s,l,a,c,h){var p,d,b,_,
y,x,S=o&&o.__k||or,k=e.length;for(a=Ic(n,e,S,a,k),p=0;p<k;p++)(b=n.__k[p])!=null&&(d=b.__i!=-1&&S[b.__i]||nr,b.__i=p,x=ki(t,b,d,r,i,s,l,a,c,h),_=b.__e,b.ref&&d.
ref!=b.ref&&(d.ref&&Si(d.ref,null,b),h.push(b.ref,b.__c||_,b)),y==null&&_!=null&&(y=_),4&b.__u?(a=ul(b,a,t),d.__e&&(d.__e=null)):typeof b.type=="function"&&x!==
void 0?a=x:_&&(a=_.nextSibling),b.__u&=-7);return n.__e=y,a}function Ic(t,e,n,o,r){var i,s,l,a,c,h=n.length,p=h,d=0;for(t.__k=new Array(r),i=0;i<r;i++)(s=e[i])!=
null&&typeof s!="boolean"&&typeof s!="function"?(typeof s=="string"||typeof s=="number"||typeof s=="bigint"||s.constructor==String?s=t.__k[i]=tr(null,s,null,null,
null):sr(s)?s=t.__k[i]=tr(Jt,{children:s},null,null,null):s.constructor===void 0&&s.__b>0?s=t.__k[i]=tr(s.type,s.props,s.key,s.ref?s.ref:null,s.__v):t.__k[i]=s,
a=i+d,s.__=t,s.__b=t.__b+1,l=null,(c=s.__i=Wc(s,n,a,p))!=-1&&(p--,(l=n[c])&&(l.__u|=2)),l==null||l.__v==null?(c==-1&&(r>h?d--:r<h&&d++),typeof s.type!="function"&&
(s.__u|=4)):c!=a&&(c==a-1?d--:c==a+1?d++:(c>a?d--:d++,s.__u|=4))):t.__k[i]=null;if(p)for(i=0;i<h;i++)(l=n[i])!=null&&(2&l.__u)==0&&(l.__e==o&&(o=wn(l)),dl(l,l));
return o}function ul(t,e,n){var o,r;if(typeof t.type=="function"){for(o=t.__k,r=0;o&&r<o.length;r++)o[r]&&(o[r].__=t,e=ul(o[r],e,n));return e}t.__e!=e&&(e&&t.type&&
!e.parentNode&&(e=wn(t)),e=n.insertBefore(t.__e,e||null));do e=e&&e.nextSibling;while(e!=null&&e.nodeType==8);return e}function Wc(t,e,n,o){var r,i,s,l=t.key,a=t.type,c=e[n],h=c!=null&&(2&c.__u)==0;if(c===null&&l==null||h&&l==c.key&&a==c.type)return n;if(o>(h?1:0)){for(r=n-1,i=n+
1;r>=0||i<e.length;)if((c=e[s=r>=0?r--:i++])!=null&&(2&c.__u)==0&&l==c.key&&a==c.type)return s}return-1}function el(t,e,n){e[0]=="-"?t.setProperty(e,n??""):t[e]=
n==null?"":typeof n!="number"||Rc.test(e)?n:n+"px"}function Qo(t,e,n,o,r){var i,s;t:if(e=="style")if(typeof n=="string")t.style.cssText=n;else{if(typeof o=="str\
ing"&&(t.style.cssText=o=""),o)for(e in o)n&&e in n||el(t.style,e,"");if(n)for(e in n)o&&n[e]==o[e]||el(t.style,e,n[e])}else if(e[0]=="o"&&e[1]=="n")i=e!=(e=e.replace(
sl,"$1")),s=e.toLowerCase(),e=s in t||e=="onFocusOut"||e=="onFocusIn"?s.slice(2):e.slice(2),t.l||(t.l={}),t.l[e+i]=n,n?o?n[ko]=o[ko]:(n[ko]=yi,t.addEventListener(
e,i?wi:_i,i)):t.removeEventListener(e,i?wi:_i,i);else{if(r=="http://www.w3.org/2000/svg")e=e.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(e!="width"&&
e!="height"&&e!="href"&&e!="list"&&e!="form"&&e!="tabIndex"&&e!="download"&&e!="rowSpan"&&e!="colSpan"&&e!="role"&&e!="popover"&&e in t)try{t[e]=n??"";break t}catch{}
typeof n=="function"||(n==null||n===!1&&e[4]!="-"?t.removeAttribute(e):t.setAttribute(e,e=="popover"&&n==1?"":n))}}function nl(t){return function(e){if(this.l){
var n=this.l[e.type+t];if(e[Xo]==null)e[Xo]=yi++;else if(e[Xo]<n[ko])return;return n(ut.event?ut.event(e):e)}}}function ki(t,e,n,o,r,i,s,l,a,c){var h,p,d,b,_,y,
x,S,k,P,T,D,C,V,R,O,H=e.type;if(e.constructor!==void 0)return null;128&n.__u&&(a=!!(32&n.__u),i=[l=e.__e=n.__e]),(h=ut.__b)&&h(e);t:if(typeof H=="function"){p=s.
length;try{if(k=e.props,P=H.prototype&&H.prototype.render,T=(h=H.contextType)&&o[h.__c],D=h?T?T.props.value:h.__:o,n.__c?S=(d=e.__c=n.__c).__=d.__E:(P?e.__c=d=new H(
k,D):(e.__c=d=new er(k,D),d.constructor=H,d.render=Fc),T&&T.sub(d),d.state||(d.state={}),d.__n=o,b=d.__d=!0,d.__h=[],d._sb=[]),P&&d.__s==null&&(d.__s=d.state),P&&
H.getDerivedStateFromProps!=null&&(d.__s==d.state&&(d.__s=Je({},d.__s)),Je(d.__s,H.getDerivedStateFromProps(k,d.__s))),_=d.props,y=d.state,d.__v=e,b)P&&H.getDerivedStateFromProps==
null&&d.componentWillMount!=null&&d.componentWillMount(),P&&d.componentDidMount!=null&&d.__h.push(d.componentDidMount);else{if(P&&H.getDerivedStateFromProps==null&&
k!==_&&d.componentWillReceiveProps!=null&&d.componentWillReceiveProps(k,D),e.__v==n.__v||!d.__e&&d.shouldComponentUpdate!=null&&d.shouldComponentUpdate(k,d.__s,
D)===!1){e.__v!=n.__v&&(d.props=k,d.state=d.__s,d.__d=!1),e.__e=n.__e,e.__k=n.__k,e.__k.some(function(N){N&&(N.__=e)}),or.push.apply(d.__h,d._sb),d._sb=[],d.__h.
length&&s.push(d),l=wn(n);break t}d.componentWillUpdate!=null&&d.componentWillUpdate(k,d.__s,D),P&&d.componentDidUpdate!=null&&d.__h.push(function(){d.componentDidUpdate(
_,y,x)})}if(d.context=D,d.props=k,d.__P=t,d.__e=!1,C=ut.__r,V=0,P)d.state=d.__s,d.__d=!1,C&&C(e),h=d.render(d.props,d.state,d.context),or.push.apply(d.__h,d._sb),
d._sb=[];else do d.__d=!1,C&&C(e),h=d.render(d.props,d.state,d.context),d.state=d.__s;while(d.__d&&++V<25);d.state=d.__s,d.getChildContext!=null&&(o=Je(Je({},o),
d.getChildContext())),P&&!b&&d.getSnapshotBeforeUpdate!=null&&(x=d.getSnapshotBeforeUpdate(_,y)),R=h!=null&&h.type===Jt&&h.key==null?hl(h.props.children):h,l=al(
t,sr(R)?R:[R],e,n,o,r,i,s,l,a,c),d.base=e.__e,e.__u&=-161,d.__h.length&&s.push(d),S&&(d.__E=d.__=null)}catch(N){if(s.length=p,e.__v=null,a||i!=null){if(N.then){
for(e.__u|=a?160:128;l&&l.nodeType==8&&l.nextSibling;)l=l.nextSibling;i!=null&&(i[i.indexOf(l)]=null),e.__e=l}else if(i!=null)for(O=i.length;O--;)xi(i[O])}else e.
__e=n.__e;e.__k==null&&(e.__k=n.__k||[]),N.then||cl(e),ut.__e(N,e,n)}}else i==null&&e.__v==n.__v?(e.__k=n.__k,e.__e=n.__e):l=e.__e=zc(n.__e,e,n,o,r,i,s,a,c);return(h=
ut.diffed)&&h(e),128&e.__u?void 0:l}function cl(t){t&&(t.__c&&(t.__c.__e=!0),t.__k&&t.__k.some(cl))}function fl(t,e,n){for(var o=0;o<n.length;o++)Si(n[o],n[++o],
n[++o]);ut.__c&&ut.__c(e,t),t.some(function(r){try{t=r.__h,r.__h=[],t.some(function(i){i.call(r)})}catch(i){ut.__e(i,r.__v)}})}function hl(t){return typeof t!="\
object"||t==null||t.__b>0?t:sr(t)?t.map(hl):t.constructor!==void 0?null:Je({},t)}function zc(t,e,n,o,r,i,s,l,a){var c,h,p,d,b,_,y,x=n.props||nr,S=e.props,k=e.type;
if(k=="svg"?r="http://www.w3.org/2000/svg":k=="math"?r="http://www.w3.org/1998/Math/MathML":r||(r="http://www.w3.org/1999/xhtml"),i!=null){for(c=0;c<i.length;c++)
if((b=i[c])&&"setAttribute"in b==!!k&&(k?b.localName==k:b.nodeType==3)){t=b,i[c]=null;break}}if(t==null){if(k==null)return document.createTextNode(S);t=document.
createElementNS(r,k,S.is&&S),l&&(ut.__m&&ut.__m(e,i),l=!1),i=null}if(k==null)x===S||l&&t.data==S||(t.data=S);else{if(i=k=="textarea"&&S.defaultValue!=null?null:
i&&ir.call(t.childNodes),!l&&i!=null)for(x={},c=0;c<t.attributes.length;c++)x[(b=t.attributes[c]).name]=b.value;for(c in x)b=x[c],c=="dangerouslySetInnerHTML"?p=
b:c=="children"||c in S||c=="value"&&"defaultValue"in S||c=="checked"&&"defaultChecked"in S||Qo(t,c,null,b,r);for(c in S)b=S[c],c=="children"?d=b:c=="dangerousl\
ySetInnerHTML"?h=b:c=="value"?_=b:c=="checked"?y=b:l&&typeof b!="function"||x[c]===b||Qo(t,c,b,x[c],r);if(h)l||p&&(h.__html==p.__html||h.__html==t.innerHTML)||(t.
innerHTML=h.__html),e.__k=[];else if(p&&(t.innerHTML=""),al(e.type=="template"?t.content:t,sr(d)?d:[d],e,n,o,k=="foreignObject"?"http://www.w3.org/1999/xhtml":r,
i,s,i?i[0]:n.__k&&wn(n,0),l,a),i!=null)for(c=i.length;c--;)xi(i[c]);l&&k!="textarea"||(c="value",k=="progress"&&_==null?t.removeAttribute("value"):_!=null&&(_!==
t[c]||k=="progress"&&!_||k=="option"&&_!=x[c])&&Qo(t,c,_,x[c],r),c="checked",y!=null&&y!=t[c]&&Qo(t,c,y,x[c],r))}return t}function Si(t,e,n){try{if(typeof t=="f\
unction"){var o=typeof t.__u=="function";o&&t.__u(),o&&e==null||(t.__u=t(e))}else t.current=e}catch(r){ut.__e(r,n)}}function dl(t,e,n){var o,r;if(ut.unmount&&ut.
unmount(t),(o=t.ref)&&(o.current&&o.current!=t.__e||Si(o,null,e)),(o=t.__c)!=null){if(o.componentWillUnmount)try{o.componentWillUnmount()}catch(i){ut.__e(i,e)}o.
base=o.__P=o.__n=null}if(o=t.__k)for(r=0;r<o.length;r++)o[r]&&dl(o[r],e,n||typeof t.type!="function");n||xi(t.__e),t.__c=t.__=t.__e=void 0}function Fc(t,e,n){return this.
constructor(t,n)}function yn(t,e,n){var o,r,i,s;e==document&&(e=document.documentElement),ut.__&&ut.__(t,e),r=(o=typeof n=="function")?null:n&&n.__k||e.__k,i=[],
s=[],ki(e,t=(!o&&n||e).__k=Dc(Jt,null,[t]),r||nr,nr,e.namespaceURI,!o&&n?[n]:r?null:e.firstChild?ir.call(e.childNodes):null,i,!o&&n?n:r?r.__e:e.firstChild,o,s),
fl(i,t,s),t.props.children=null}ir=or.slice,ut={__e:function(t,e,n,o){for(var r,i,s;e=e.__;)if((r=e.__c)&&!r.__)try{if((i=r.constructor)&&i.getDerivedStateFromError!=null&&(r.setState(i.getDerivedStateFromError(
t)),s=r.__d),r.componentDidCatch!=null&&(r.componentDidCatch(t,o||{}),s=r.__d),s)return r.__E=r}catch(l){t=l}throw t}},ol=0,Lc=function(t){return t!=null&&t.constructor===
void 0},er.prototype.setState=function(t,e){var n;n=this.__s!=null&&this.__s!=this.state?this.__s:this.__s=Je({},this.state),typeof t=="function"&&(t=t(Je({},n),
this.props)),t&&Je(n,t),t!=null&&this.__v&&(e&&this._sb.push(e),tl(this))},er.prototype.forceUpdate=function(t){this.__v&&(this.__e=!0,t&&this.__h.push(t),tl(this))},
er.prototype.render=Jt,sn=[],rl=typeof Promise=="function"?Promise.prototype.then.bind(Promise.resolve()):setTimeout,il=function(t,e){return t.__v.__b-e.__v.__b},
rr.__r=0,bi=Math.random().toString(8),Xo="__d"+bi,ko="__a"+bi,sl=/(PointerCapture)$|Capture$/i,yi=0,_i=nl(!1),wi=nl(!0),Nc=0;var Oc=new URLSearchParams(location.search).get("token")??"",Mi=class extends Error{};async function ct(t,e){let n;try{n=await fetch(`/api/1/${t}`,{method:"POST",
headers:{authorization:`Bearer ${Oc}`},body:JSON.stringify(e)})}catch{throw new Mi("The program has ended; start it again.")}if(n.ok)return await n.json();let o=await n.
text(),r=o.trim();try{r=JSON.parse(o).error}catch{}throw new Error(r)}var ue=class{constructor(e,n,o){this.view=e;this.take=n;this.fail=o}#t=!1;#n;ask(e){this.#n=
e,this.#t||this.#e()}async#e(){for(this.#t=!0;this.#n;){let e=this.#n;this.#n=void 0;try{let n=await ct(this.view,e);this.take(n,e)}catch(n){this.fail(n)}}this.#t=
!1}};var Hc=12,Vc=1.5;function ar(t){let e=t.pace*Hc,n=t.state===2?Math.min(t.end*1.02,e):e;return{window:[Math.floor(-t.pace/4),Math.max(Math.ceil(n),1e3)],speed:t.
pace/Vc}}function ur(t){return["loss","test_loss","train_loss","steps"].find(n=>t.metrics.includes(n))??t.metrics[0]??""}var lr=class{constructor(e){this.state=
e}#t=new Set;set(e){let n=new Set;for(let o of Object.keys(e))this.state[o]!==e[o]&&n.add(o);if(n.size!==0){this.state={...this.state,...e};for(let o of[...this.#t])
o(n)}}listen(e){return this.#t.add(e),()=>this.#t.delete(e)}redraw(e,n){let o=!1,r=()=>{o||(o=!0,requestAnimationFrame(()=>{o=!1,n()}))};return this.listen(i=>{
e.some(s=>i.has(s))&&r()}),r(),r}};var pl={reading:250,growing:1500};function fr(t){let{run:e,following:n}=t.state;t.set({following:!n&&e.state===1,playing:!1})}var cr=class{constructor(e,n){this.
store=e;this.walk=n;e.listen(o=>{o.has("run")&&this.#n()}),this.#n(),e.state.following&&this.#r()}#t=!1;async arrive(e){let{recording:n}=this.store.state,o=()=>{
let{run:r}=this.store.state;return r.first+r.events>e||r.state===2};for(;this.store.state.recording===n&&!o();)await new Promise(r=>setTimeout(r,100));this.store.
state.recording===n&&await this.walk.go(`goto ${e}`)}#n(){let{state:e}=this.store.state.run;this.#t||e===2||(this.#t=!0,setTimeout(()=>{this.#e().catch(this.walk.
fail).finally(()=>{this.#t=!1,this.#n()})},e===0?pl.reading:pl.growing))}async#e(){let{recording:e,run:n}=this.store.state,o=await ct("growth",{recording:e}),i=o.
state===2||o.edition!==n.edition?await ct("run",{recording:e}):null,{state:s}=this.store;if(!(s.recording!==e||s.run!==n)){if(i)this.store.set({run:i,grown:s.grown+
1});else{let l=n.events===0&&o.events>0,a=o.events===n.events&&o.end===n.end;Object.assign(n,o),s.metric||this.store.set({metric:ur(n)}),l&&this.store.set(ar(n)),
a||this.store.set({grown:s.grown+1})}s.following&&this.#r()}}#r(){let{run:e,window:n,following:o}=this.store.state,r=n[1]-n[0];this.walk.scrub(e.end),this.store.
set({following:o&&e.state!==2}),(e.end>n[1]-r/10||e.end<n[0])&&this.walk.window([e.end-r*.85,e.end+r*.15])}};var So,Ct,Ti,ml,dr=0,kl=[],Nt=ut,gl=Nt.__b,vl=Nt.__r,bl=Nt.diffed,_l=Nt.__c,wl=Nt.unmount,yl=Nt.__;function Ei(t,e){Nt.__h&&Nt.__h(Ct,t,dr||e),dr=0;var n=Ct.__H||
(Ct.__H={__:[],__h:[]});return t>=n.__.length&&n.__.push({}),n.__[t]}function Tt(t){return dr=1,Ai(Ml,t)}function Ai(t,e,n){var o=Ei(So++,2);if(o.t=t,!o.__c&&(o.
__=[n?n(e):Ml(void 0,e),function(l){var a=o.__N?o.__N[0]:o.__[0],c=o.t(a,l);a!==c&&(o.__N=[c,o.__[1]],o.__c.setState({}))}],o.__c=Ct,!Ct.__f)){var r=function(l,a,c){
if(!o.__c.__H)return!0;var h=!1,p=o.__c.props!==l;if(o.__c.__H.__.some(function(b){if(b.__N){h=!0;var _=b.__[0];b.__=b.__N,b.__N=void 0,_!==b.__[0]&&(p=!0)}}),i){
var d=i.call(this,l,a,c);return h?d||p:d}return!h||p};Ct.__f=!0;var i=Ct.shouldComponentUpdate,s=Ct.componentWillUpdate;Ct.componentWillUpdate=function(l,a,c){if(this.
__e){var h=i;i=void 0,r(l,a,c),i=h}s&&s.call(this,l,a,c)},Ct.shouldComponentUpdate=r}return o.__N||o.__}function ce(t,e){var n=Ei(So++,3);!Nt.__s&&Sl(n.__H,e)&&
(n.__=t,n.u=e,Ct.__H.__h.push(n))}function Xn(t){return dr=5,qc(function(){return{current:t}},[])}function qc(t,e){var n=Ei(So++,7);return Sl(n.__H,e)&&(n.__=t(),n.__H=e,n.__h=t),n.__}function Bc(){for(var t;t=kl.shift();){var e=t.__H;if(t.__P&&e)try{e.__h.some(hr),e.__h.some(Pi),e.__h=[]}catch(n){e.__h=[],Nt.__e(n,t.__v)}}}Nt.__b=function(t){
Ct=null,gl&&gl(t)},Nt.__=function(t,e){t&&e.__k&&e.__k.__m&&(t.__m=e.__k.__m),yl&&yl(t,e)},Nt.__r=function(t){vl&&vl(t),So=0;var e=(Ct=t.__c).__H;e&&(Ti===Ct?(e.
__h=[],Ct.__h=[],e.__.some(function(n){n.__N&&(n.__=n.__N),n.u=n.__N=void 0})):(e.__h.some(hr),e.__h.some(Pi),e.__h=[],So=0)),Ti=Ct},Nt.diffed=function(t){bl&&bl(
t);var e=t.__c;e&&e.__H&&(e.__H.__h.length&&(kl.push(e)!==1&&ml===Nt.requestAnimationFrame||((ml=Nt.requestAnimationFrame)||Gc)(Bc)),e.__H.__.some(function(n){n.
u&&(n.__H=n.u,n.u=void 0)})),Ti=Ct=null},Nt.__c=function(t,e){e.some(function(n){try{n.__h.some(hr),n.__h=n.__h.filter(function(o){return!o.__||Pi(o)})}catch(o){
e.some(function(r){r.__h&&(r.__h=[])}),e=[],Nt.__e(o,n.__v)}}),_l&&_l(t,e)},Nt.unmount=function(t){wl&&wl(t);var e,n=t.__c;n&&n.__H&&(n.__H.__.some(function(o){
try{hr(o)}catch(r){e=r}}),n.__H=void 0,e&&Nt.__e(e,n.__v))};var xl=typeof requestAnimationFrame=="function";function Gc(t){var e,n=function(){clearTimeout(o),xl&&
cancelAnimationFrame(e),setTimeout(t)},o=setTimeout(n,35);xl&&(e=requestAnimationFrame(n))}function hr(t){var e=Ct,n=t.__c;typeof n=="function"&&(t.__c=void 0,n()),
Ct=e}function Pi(t){var e=Ct;t.__c=t.__(),Ct=e}function Sl(t,e){return!t||t.length!==e.length||e.some(function(n,o){return n!==t[o]})}function Ml(t,e){return typeof e==
"function"?e(t):e}function Pt(t,...e){let[,n]=Ai(r=>r+1,0),o=t.state;return ce(()=>(t.state!==o&&n(0),t.listen(r=>e.some(i=>r.has(i))&&n(0))),[t]),t.state}function Mo(t,e,n){let[
o,r]=Tt({told:null,problem:""});return ce(()=>{let i=!0;if(!n)return;let s=setTimeout(()=>{ct("command",{recording:t,event:e,line:n}).then(l=>i&&r({told:l,problem:""}),
l=>i&&r({told:null,problem:l.message}))},80);return()=>{i=!1,clearTimeout(s)}},[t,e,n]),n?o:{told:null,problem:""}}function pr(t,e){let{recording:n,event:o,playing:r}=Pt(
t,"recording","event","playing"),[i,s]=Tt(o);return!r&&i!==o&&s(o),Mo(n,r?i:o,e)}function mr(t,e,n){let{recording:o,event:r,playing:i}=Pt(t,"recording","event",
"playing","pinned"),[s,l]=Tt({answer:null,problem:""});return ce(()=>{if(i)return;let a=!0,c=setTimeout(()=>{n(t.state,r).then(h=>a&&l({answer:h,problem:""}),h=>a&&
l({answer:null,problem:h.message}))},80);return()=>{a=!1,clearTimeout(c)}},[o,r,i,e]),s}function gr(t,e){document.cookie=`caps_${t}=${e}; max-age=31536000; samesite=strict`}function To(t){let e=`caps_${t}=`;return document.cookie.split("; ").find(n=>n.
startsWith(e))?.slice(e.length)}function kn(t,e){let n=0;for(let o=0;o<e;++o)Tl.has(t.kinds[o]??"")||++n;return Tl.has(t.kinds[e]??"")?-1:n%6}var Tl=new Set(["start","stop","gradient_ready","t\
imer","crash","down","proposal","view"]),Ci,Pl=[];function jc(){let t=getComputedStyle(document.documentElement),e=n=>t.getPropertyValue(`--${n}`).trim();return{
ink:e("ink"),quiet:e("quiet"),faint:e("faint"),line:e("line"),edge:e("edge"),paper:e("paper"),accent:e("accent"),computing:e("computing"),waiting:e("waiting"),idle:e(
"idle"),down:e("down"),kinds:[1,2,3,4,5,6].map(n=>e(`kind-${n}`)),font:t.fontFamily}}function St(){return Ci??=jc(),Ci}function Po(t){Pl.push(t)}function El(){Ci=
void 0;for(let t of Pl)t()}matchMedia("(prefers-color-scheme: dark)").addEventListener("change",El);function br(){let t=document.documentElement,e=getComputedStyle(
t).colorScheme==="dark";t.dataset.theme=e?"light":"dark",gr("theme",t.dataset.theme),El()}function Al(){let t=To("theme");t&&(document.documentElement.dataset.theme=
t)}var _r=matchMedia("(prefers-reduced-motion: reduce)"),vr=[[0,34,78],[50,65,109],[87,93,109],[112,113,115],[138,134,120],[165,156,116],[195,179,105],[225,204,
85],[254,232,56]];function Eo(t){let e=Math.min(Math.max(t,0),1)*(vr.length-1),n=Math.min(Math.floor(e),vr.length-2),o=vr[n],r=vr[n+1];return`rgb(${o.map((s,l)=>Math.
round(s+(r[l]-s)*(e-n))).join(",")})`}function wr(t){let e=Number.POSITIVE_INFINITY,n=Number.NEGATIVE_INFINITY;for(let o of t)o!==null&&(e=Math.min(e,o),n=Math.
max(n,o));return[e,n]}var xn=class{canvas=document.createElement("canvas");width=0;height=0;#t;constructor(e,n){e.append(this.canvas),this.#t=this.canvas.getContext(
"2d"),new ResizeObserver(()=>{this.width=e.clientWidth,this.height=e.clientHeight,n()}).observe(e),Po(n)}clear(){let e=devicePixelRatio,n=Math.round(this.width*
e),o=Math.round(this.height*e);return(this.canvas.width!==n||this.canvas.height!==o)&&(this.canvas.width=n,this.canvas.height=o),this.#t.setTransform(e,0,0,e,0,
0),this.#t.clearRect(0,0,this.width,this.height),this.#t}};var Uc=[["s",1e9],["ms",1e6],["\xB5s",1e3],["ns",1]];function dt(t,e=0){let n=Math.abs(t),[o,r]=Uc.find(([,a])=>n>=a)??["ns",1],i=e>0?Math.min(6,Math.max(0,Math.
ceil(Math.log10(r/e)))):-1,s=t/r,l=i<0?String(Number(s.toPrecision(4))):s.toFixed(i);return t===0?"0":`${l} ${o}`}function Gt(t){if(t==null)return"\u2013";if(Number.
isInteger(t)&&Math.abs(t)<1e6)return String(t);let e=Math.abs(t);return e>=1e6||e<.001&&e>0?t.toExponential(2):String(Number(t.toPrecision(4)))}function yr(t){for(let[
e,n]of[["GB",1e9],["MB",1e6],["kB",1e3]])if(t>=n)return`${(t/n).toPrecision(3)} ${e}`;return`${t} B`}function Rt(t){return t.replaceAll("_"," ")}function xr(t){
if(t.kind==="gradient_ready")return"finished a gradient";if(t.kind==="start")return"started";if(t.kind==="stop")return"stopped";if(t.kind==="crash"||t.kind==="d\
own")return"went down";if(t.kind==="timer")return"was woken by its timer";let e=t.kind.endsWith("s")?Rt(t.kind):`a ${Rt(t.kind)}`,n=t.source>=0&&t.source!==t.destination;
return`took ${e}${n?` from node ${t.source}`:""}`}function Cl(t){let{protocol:e,model:n,data:o}=t.scenario,r=new Map;for(let l of t.nodes)r.set(l.role,(r.get(l.
role)??0)+1);let i=[...r].map(([l,a])=>`${a} ${Rt(l)}${a===1?"":"s"}`).join(", "),s=[e&&`by ${Rt(e)}`,n&&`${Rt(n)}${o?` on ${Rt(o)}`:""}`];return[i,...s,`${t.clock}\
 clock`,dt(t.end)].filter(Boolean).join(" \xB7 ")}function Sn(t,e){let n=t[e];return n?t.filter(r=>r.name===n.name).length===1?n.name:n.file.split("/").at(-2)??
n.file:""}var Kc=0;function v(t,e,n,o,r,i){e||(e={});var s,l,a=e;if("ref"in a)for(l in a={},e)l=="ref"?s=e[l]:a[l]=e[l];var c={type:t,props:a,key:n,ref:s,__k:null,__:null,__b:0,__e:null,
__c:null,constructor:void 0,__v:--Kc,__i:-1,__u:0,__source:r,__self:i};if(typeof t=="function"&&(s=t.defaultProps))for(l in s)a[l]===void 0&&(a[l]=s[l]);return ut.
vnode&&ut.vnode(c),c}function Yc(t){return t.problem?t.problem:t.state===0?`Reading: ${t.events} events so far\u2026`:t.state===1?"":t.ended?t.ended.text:"This run was cut off."}function Nl({
store:t,open:e,tour:n}){let{run:o,recordings:r,recording:i,problem:s,tour:l}=Pt(t,"run","grown","recording","recordings","problem","help","tour"),a=s||Yc(o);return v(
"header",{children:[r.length>1?v("select",{"aria-label":"Recording",value:i,onChange:c=>e(Number(c.currentTarget.value)),children:r.map((c,h)=>v("option",{value:h,
title:c.file,children:Sn(r,h)}))}):v("h1",{title:o.file,children:o.name}),v("p",{class:"quiet",children:Cl(o)}),a&&v("p",{class:"told",role:"status",title:a,children:a}),
n&&l===null&&v("button",{type:"button",onClick:n,children:"New here? A tour of one minute"}),v("button",{type:"button",class:"plain","aria-label":"Light or dark",
title:"Light or dark",onClick:br,children:"\u25D0"}),v("button",{type:"button",class:"plain","aria-label":"Keys",title:"Keys (?)",onClick:()=>t.set({help:!t.state.
help}),children:"?"})]})}var Jc=1.5;function Ao(t,e){let{speed:n,run:o}=t.state,r=n*Jc**e;t.set({speed:Math.min(Math.max(r,o.pace/1e3),Math.max(o.end,1))})}function Rl({
store:t,walk:e,player:n}){let{playing:o,speed:r,run:i,following:s}=Pt(t,"playing","speed","run","grown","following"),l=(a,c,h,p="plain")=>v("button",{type:"butt\
on",class:p,"aria-label":a,title:a,onClick:h,children:c});return v("div",{class:"transport",role:"toolbar","aria-label":"Time",children:[l("Back one round (shif\
t \u2190)","\xAB",()=>void e.go("back round")),l("Back one event (\u2190)","\u2039",()=>void e.go("back")),v("button",{type:"button",class:"play",title:"space",
disabled:i.events===0,onClick:()=>n.toggle(),children:o?"Pause":"Play"}),l("Next event (\u2192)","\u203A",()=>void e.go("step")),l("Next round (shift \u2192)","\
\xBB",()=>void e.go("step round")),v("span",{class:"speed",children:[l("Slower (,)","\u2212",()=>Ao(t,-1)),v("output",{"aria-label":"Speed",children:[dt(Number(
r.toPrecision(2)))," a second"]}),l("Faster (.)","+",()=>Ao(t,1))]}),v("span",{class:"space"}),i.state===1&&v("button",{type:"button",class:"live","aria-pressed":s,
title:"Stay with the run (l)",onClick:()=>fr(t),children:"live"}),v(Zc,{store:t})]})}function Zc({store:t}){let{time:e,run:n}=Pt(t,"time","run","grown");return v(
"output",{class:"clock","aria-label":"Time of the run",children:[dt(e,n.pace/10)," ",v("span",{class:"quiet",children:["/ ",dt(n.end)]})]})}var Ll=16;function Dl({
store:t}){let{colour:e,run:n,moment:o,edges:r,grouped:i}=Pt(t,"colour","run","grown","moment","edges","grouped"),[s,l]=wr(o?.values??[]),a=n.kinds.map((h,p)=>[h,
kn(n,p)]).filter(([,h])=>h>=0).slice(0,6),c=h=>{let p=n.nodes.findIndex(d=>d.id===h);p>=0&&t.set({node:p})};return v("div",{class:"legend",children:[v("select",
{"aria-label":"Colour of nodes",value:e,onChange:h=>t.set({colour:h.currentTarget.value}),children:[v("option",{value:"",children:"what nodes do"}),n.metrics.map(
h=>v("option",{value:h,children:Rt(h)}))]}),e?v("span",{class:"scale",children:[Number.isFinite(s)?Gt(s):"no value yet"," ",v("i",{class:"ramp"})," ",Number.isFinite(
l)?Gt(l):""]}):["computing","waiting","idle","down"].map(h=>v("span",{children:[v("i",{class:h})," ",h]})),a.map(([h,p])=>v("span",{children:[v("i",{class:`mess\
age kind-${p+1}`})," ",Rt(h)]})),v("select",{"aria-label":"Width of edges",value:r,onChange:h=>t.set({edges:h.currentTarget.value}),children:[v("option",{value:"\
bytes",children:"edges by bytes"}),v("option",{value:"way",children:"edges by delay"})]}),n.nodes.length>Ll&&v("label",{children:[v("input",{type:"checkbox",checked:i,
onChange:h=>t.set({grouped:h.currentTarget.checked})})," ","in groups"]}),n.nodes.length>Ll&&v("input",{type:"number","aria-label":"Find a node",placeholder:"fi\
nd node",onInput:h=>c(h.currentTarget.valueAsNumber)})]})}var Qc="uplot",Xc="u-hz",tf="u-vt",ef="u-title",nf="u-wrap",of="u-under",rf="u-over",sf="u-axis",Pn="u-off",lf="u-select",af="u-cursor-x",uf="u-cursor-y",cf="u-\
cursor-pt",ff="u-legend",hf="u-live",df="u-inline",pf="u-series",mf="u-marker",$l="u-label",gf="u-value",Lo="width",No="height";var Il="bottom",to="left",Li="right",Ki="#000",Wl=Ki+"0",Ni="mousemove",zl="mousedown",Ri="mouseup",Fl="mouseenter",Ol="mouseleave",Hl="dblclick",vf="resize",bf="\
scroll",Vl="change",Pr="dppxchange",Yi="--",lo=typeof window<"u",zi=lo?document:null,no=lo?window:null,_f=lo?navigator:null,st,kr;function Fi(){let t=devicePixelRatio;
st!=t&&(st=t,kr&&Hi(Vl,kr,Fi),kr=matchMedia(`(min-resolution: ${st-.001}dppx) and (max-resolution: ${st+.001}dppx)`),En(Vl,kr,Fi),no.dispatchEvent(new CustomEvent(
Pr)))}function ge(t,e){if(e!=null){let n=t.classList;!n.contains(e)&&n.add(e)}}function Oi(t,e){let n=t.classList;n.contains(e)&&n.remove(e)}function wt(t,e,n){
t.style[e]=n+"px"}function De(t,e,n,o){let r=zi.createElement(t);return e!=null&&ge(r,e),n?.insertBefore(r,o),r}function Pe(t,e){return De("div",t,e)}var ql=new WeakMap;
function Ge(t,e,n,o,r){let i="translate("+e+"px,"+n+"px)",s=ql.get(t);i!=s&&(t.style.transform=i,ql.set(t,i),e<0||n<0||e>o||n>r?ge(t,Pn):Oi(t,Pn))}var Bl=new WeakMap;
function Gl(t,e,n){let o=e+n,r=Bl.get(t);o!=r&&(Bl.set(t,o),t.style.background=e,t.style.borderColor=n)}var jl=new WeakMap;function Ul(t,e,n,o){let r=e+""+n,i=jl.
get(t);r!=i&&(jl.set(t,r),t.style.height=n+"px",t.style.width=e+"px",t.style.marginLeft=o?-e/2+"px":0,t.style.marginTop=o?-n/2+"px":0)}var Ji={passive:!0},wf={...Ji,
capture:!0};function En(t,e,n,o){e.addEventListener(t,n,o?wf:Ji)}function Hi(t,e,n,o){e.removeEventListener(t,n,Ji)}lo&&Fi();function $e(t,e,n,o){let r;n=n||0,o=
o||e.length-1;let i=o<=2147483647;for(;o-n>1;)r=i?n+o>>1:ve((n+o)/2),e[r]<t?n=r:o=r;return t-e[n]<=e[o]-t?n:o}function ya(t){return(n,o,r)=>{let i=-1,s=-1;for(let l=o;l<=
r;l++)if(t(n[l])){i=l;break}for(let l=r;l>=o;l--)if(t(n[l])){s=l;break}return[i,s]}}var xa=t=>t!=null,ka=t=>t!=null&&t>0,Cr=ya(xa),yf=ya(ka);function xf(t,e,n,o=0,r=!1){
let i=r?yf:Cr,s=r?ka:xa;[e,n]=i(t,e,n);let l=t[e],a=t[e];if(e>-1)if(o==1)l=t[e],a=t[n];else if(o==-1)l=t[n],a=t[e];else for(let c=e;c<=n;c++){let h=t[c];s(h)&&(h<
l?l=h:h>a&&(a=h))}return[l??pt,a??-pt]}function Lr(t,e,n,o){let r=Jl(t),i=Jl(e);t==e&&(r==-1?(t*=n,e/=n):(t/=n,e*=n));let s=n==10?Ze:Sa,l=r==1?ve:Ee,a=i==1?Ee:ve,
c=l(s(zt(t))),h=a(s(zt(e))),p=oo(n,c),d=oo(n,h);return n==10&&(c<0&&(p=mt(p,-c)),h<0&&(d=mt(d,-h))),o||n==2?(t=p*r,e=d*i):(t=Ea(t,p),e=Nr(e,d)),[t,e]}function Zi(t,e,n,o){
let r=Lr(t,e,n,o);return t==0&&(r[0]=0),e==0&&(r[1]=0),r}var Qi=.1,Kl={mode:3,pad:Qi},Do={pad:0,soft:null,mode:0},kf={min:Do,max:Do};function Er(t,e,n,o){return Rr(
n)?Yl(t,e,n):(Do.pad=n,Do.soft=o?0:null,Do.mode=o?3:0,Yl(t,e,kf))}function rt(t,e){return t??e}function Sf(t,e,n){for(e=rt(e,0),n=rt(n,t.length-1);e<=n;){if(t[e]!=
null)return!0;e++}return!1}function Yl(t,e,n){let o=n.min,r=n.max,i=rt(o.pad,0),s=rt(r.pad,0),l=rt(o.hard,-pt),a=rt(r.hard,pt),c=rt(o.soft,pt),h=rt(r.soft,-pt),
p=rt(o.mode,0),d=rt(r.mode,0),b=e-t,_=Ze(b),y=ne(zt(t),zt(e)),x=Ze(y),S=zt(x-_);(b<1e-24||S>10)&&(b=0,(t==0||e==0)&&(b=1e-24,p==2&&c!=pt&&(i=0),d==2&&h!=-pt&&(s=
0)));let k=b||y||1e3,P=Ze(k),T=oo(10,ve(P)),D=k*(b==0?t==0?.1:1:i),C=mt(Ea(t-D,T/10),24),V=t>=c&&(p==1||p==3&&C<=c||p==2&&C>=c)?c:pt,R=ne(l,C<V&&t>=V?V:Ie(V,C)),
O=k*(b==0?e==0?.1:1:s),H=mt(Nr(e+O,T/10),24),N=e<=h&&(d==1||d==3&&H>=h||d==2&&H<=h)?h:-pt,J=Ie(a,H>N&&e<=N?N:ne(N,H));return R==J&&R==0&&(J=100),[R,J]}var Mf=new Intl.
NumberFormat(lo?_f.language:"en-US"),Xi=t=>Mf.format(t),be=Math,Tr=be.PI,zt=be.abs,ve=be.floor,Wt=be.round,Ee=be.ceil,Ie=be.min,ne=be.max,oo=be.pow,Jl=be.sign,Ze=be.
log10,Sa=be.log2,Tf=(t,e=1)=>be.sinh(t)*e,Di=(t,e=1)=>be.asinh(t/e),pt=1/0;function Zl(t){return(Ze((t^t>>31)-(t>>31))|0)+1}function Vi(t,e,n){return Ie(ne(t,e),
n)}function Ma(t){return typeof t=="function"}function tt(t){return Ma(t)?t:()=>t}var Pf=()=>{},Ta=t=>t,Pa=(t,e)=>e,Ef=t=>null,Ql=t=>!0,Xl=(t,e)=>t==e,Af=/\.\d*?(?=9{6,}|0{6,})/gm,
An=t=>{if(Ca(t)||an.has(t))return t;let e=`${t}`,n=e.match(Af);if(n==null)return t;let o=n[0].length-1;if(e.indexOf("e-")!=-1){let[r,i]=e.split("e");return+`${An(
r)}e${i}`}return mt(t,o)};function Mn(t,e){return An(mt(An(t/e))*e)}function Nr(t,e){return An(Ee(An(t/e))*e)}function Ea(t,e){return An(ve(An(t/e))*e)}function mt(t,e=0){
if(Ca(t))return t;let n=10**e,o=t*n*(1+Number.EPSILON);return Wt(o)/n}var an=new Map;function Aa(t){return((""+t).split(".")[1]||"").length}function Io(t,e,n,o){
let r=[],i=o.map(Aa);for(let s=e;s<n;s++){let l=zt(s),a=mt(oo(t,s),l);for(let c=0;c<o.length;c++){let h=t==10?+`${o[c]}e${s}`:o[c]*a,p=(s>=0?0:l)+(s>=i[c]?0:i[c]),
d=t==10?h:mt(h,p);r.push(d),an.set(d,p)}}return r}var $o={},ts=[],ro=[null,null],ln=Array.isArray,Ca=Number.isInteger,Cf=t=>t===void 0;function ta(t){return typeof t==
"string"}function Rr(t){let e=!1;if(t!=null){let n=t.constructor;e=n==null||n==Object}return e}function Lf(t){return t!=null&&typeof t=="object"}var Nf=Object.getPrototypeOf(
Uint8Array),La="__proto__";function io(t,e=Rr){let n;if(ln(t)){let o=t.find(r=>r!=null);if(ln(o)||e(o)){n=Array(t.length);for(let r=0;r<t.length;r++)n[r]=io(t[r],
e)}else n=t.slice()}else if(t instanceof Nf)n=t.slice();else if(e(t)){n={};for(let o in t)o!=La&&(n[o]=io(t[o],e))}else n=t;return n}function Dt(t){let e=arguments;
for(let n=1;n<e.length;n++){let o=e[n];for(let r in o)r!=La&&(Rr(t[r])?Dt(t[r],io(o[r])):t[r]=io(o[r]))}return t}var Rf=0,Df=1,$f=2;function If(t,e,n){for(let o=0,
r,i=-1;o<e.length;o++){let s=e[o];if(s>i){for(r=s-1;r>=0&&t[r]==null;)t[r--]=null;for(r=s+1;r<n&&t[r]==null;)t[i=r++]=null}}}function Wf(t,e){if(Of(t)){let s=t[0].
slice();for(let l=1;l<t.length;l++)s.push(...t[l].slice(1));return Hf(s[0])||(s=Ff(s)),s}let n=new Set;for(let s=0;s<t.length;s++){let a=t[s][0],c=a.length;for(let h=0;h<
c;h++)n.add(a[h])}let o=[Array.from(n).sort((s,l)=>s-l)],r=o[0].length,i=new Map;for(let s=0;s<r;s++)i.set(o[0][s],s);for(let s=0;s<t.length;s++){let l=t[s],a=l[0];
for(let c=1;c<l.length;c++){let h=l[c],p=Array(r).fill(void 0),d=e?e[s][c]:Df,b=[];for(let _=0;_<h.length;_++){let y=h[_],x=i.get(a[_]);y===null?d!=Rf&&(p[x]=y,
d==$f&&b.push(x)):p[x]=y}If(p,b,r),o.push(p)}}return o}var zf=typeof queueMicrotask>"u"?t=>Promise.resolve().then(t):queueMicrotask;function Ff(t){let e=t[0],n=e.
length,o=Array(n);for(let i=0;i<o.length;i++)o[i]=i;o.sort((i,s)=>e[i]-e[s]);let r=[];for(let i=0;i<t.length;i++){let s=t[i],l=Array(n);for(let a=0;a<n;a++)l[a]=
s[o[a]];r.push(l)}return r}function Of(t){let e=t[0][0],n=e.length;for(let o=1;o<t.length;o++){let r=t[o][0];if(r.length!=n)return!1;if(r!=e){for(let i=0;i<n;i++)
if(r[i]!=e[i])return!1}}return!0}function Hf(t,e=100){let n=t.length;if(n<=1)return!0;let o=0,r=n-1;for(;o<=r&&t[o]==null;)o++;for(;r>=o&&t[r]==null;)r--;if(r<=
o)return!0;let i=ne(1,ve((r-o+1)/e));for(let s=t[o],l=o+i;l<=r;l+=i){let a=t[l];if(a!=null){if(a<=s)return!1;s=a}}return!0}var Na=["January","February","March",
"April","May","June","July","August","September","October","November","December"],Ra=["Sunday","Monday","Tuesday","Wednesday","Thursday","Friday","Saturday"];function Da(t){
return t.slice(0,3)}var Vf=Ra.map(Da),qf=Na.map(Da),Bf={MMMM:Na,MMM:qf,WWWW:Ra,WWW:Vf};function Co(t){return(t<10?"0":"")+t}function Gf(t){return(t<10?"00":t<100?
"0":"")+t}var jf={YYYY:t=>t.getFullYear(),YY:t=>(t.getFullYear()+"").slice(2),MMMM:(t,e)=>e.MMMM[t.getMonth()],MMM:(t,e)=>e.MMM[t.getMonth()],MM:t=>Co(t.getMonth()+
1),M:t=>t.getMonth()+1,DD:t=>Co(t.getDate()),D:t=>t.getDate(),WWWW:(t,e)=>e.WWWW[t.getDay()],WWW:(t,e)=>e.WWW[t.getDay()],HH:t=>Co(t.getHours()),H:t=>t.getHours(),
h:t=>{let e=t.getHours();return e==0?12:e>12?e-12:e},AA:t=>t.getHours()>=12?"PM":"AM",aa:t=>t.getHours()>=12?"pm":"am",a:t=>t.getHours()>=12?"p":"a",mm:t=>Co(t.
getMinutes()),m:t=>t.getMinutes(),ss:t=>Co(t.getSeconds()),s:t=>t.getSeconds(),fff:t=>Gf(t.getMilliseconds())};function es(t,e){e=e||Bf;let n=[],o=/\{([a-z]+)\}|[^{]+/gi,
r;for(;r=o.exec(t);)n.push(r[0][0]=="{"?jf[r[1]]:r[0]);return i=>{let s="";for(let l=0;l<n.length;l++)s+=typeof n[l]=="string"?n[l]:n[l](i,e);return s}}var Uf=new Intl.
DateTimeFormat().resolvedOptions().timeZone;function Kf(t,e){let n;return e=="UTC"||e=="Etc/UTC"?n=new Date(+t+t.getTimezoneOffset()*6e4):e==Uf?n=t:(n=new Date(
t.toLocaleString("en-US",{timeZone:e})),n.setMilliseconds(t.getMilliseconds())),n}var $a=t=>t%1==0,Ar=[1,2,2.5,5],Yf=Io(10,-32,0,Ar),Ia=Io(10,0,32,Ar),Jf=Ia.filter(
$a),Tn=Yf.concat(Ia),ns=`
`,Wa="{YYYY}",ea=ns+Wa,za="{M}/{D}",Ro=ns+za,Sr=Ro+"/{YY}",Fa="{aa}",Zf="{h}:{mm}",eo=Zf+Fa,na=ns+eo,oa=":{ss}",at=null;function Oa(t){let e=t*1e3,n=e*60,o=n*60,
r=o*24,i=r*30,s=r*365,a=(t==1?Io(10,0,3,Ar).filter($a):Io(10,-3,0,Ar)).concat([e,e*5,e*10,e*15,e*30,n,n*5,n*10,n*15,n*30,o,o*2,o*3,o*4,o*6,o*8,o*12,r,r*2,r*3,r*
4,r*5,r*6,r*7,r*8,r*9,r*10,r*15,i,i*2,i*3,i*4,i*6,s,s*2,s*5,s*10,s*25,s*50,s*100]),c=[[s,Wa,at,at,at,at,at,at,1],[r*28,"{MMM}",ea,at,at,at,at,at,1],[r,za,ea,at,
at,at,at,at,1],[o,"{h}"+Fa,Sr,at,Ro,at,at,at,1],[n,eo,Sr,at,Ro,at,at,at,1],[e,oa,Sr+" "+eo,at,Ro+" "+eo,at,na,at,1],[t,oa+".{fff}",Sr+" "+eo,at,Ro+" "+eo,at,na,
at,1]];function h(p){return(d,b,_,y,x,S)=>{let k=[],P=x>=s,T=x>=i&&x<s,D=p(_),C=mt(D*t,3),V=$i(D.getFullYear(),P?0:D.getMonth(),T||P?1:D.getDate()),R=mt(V*t,3);
if(T||P){let O=T?x/i:0,H=P?x/s:0,N=C==R?C:mt($i(V.getFullYear()+H,V.getMonth()+O,1)*t,3),J=new Date(Wt(N/t)),W=J.getFullYear(),U=J.getMonth();for(let q=0;N<=y;q++){
let et=$i(W+H*q,U+O*q,1),j=et-p(mt(et*t,3));N=mt((+et+j)*t,3),N<=y&&k.push(N)}}else{let O=x>=r?r:x,H=ve(_)-ve(C),N=R+H+Nr(C-R,O);k.push(N);let J=p(N),W=J.getHours()+
J.getMinutes()/n+J.getSeconds()/o,U=x/o,q=d.axes[b]._space,et=S/q;for(;N=mt(N+x,t==1?0:3),!(N>y);)if(U>1){let j=ve(mt(W+U,6))%24,nt=p(N).getHours()-j;nt>1&&(nt=
-1),N-=nt*o,W=(W+U)%24;let ft=k[k.length-1];mt((N-ft)/x,3)*et>=.7&&k.push(N)}else k.push(N)}return k}}return[a,c,h]}var[Qf,Xf,th]=Oa(1),[eh,nh,oh]=Oa(.001);Io(2,
-53,53,[1]);function ra(t,e){return t.map(n=>n.map((o,r)=>r==0||r==8||o==null?o:e(r==1||n[8]==0?o:n[1]+o)))}function ia(t,e){return(n,o,r,i,s)=>{let l=e.find(_=>s>=
_[0])||e[e.length-1],a,c,h,p,d,b;return o.map(_=>{let y=t(_),x=y.getFullYear(),S=y.getMonth(),k=y.getDate(),P=y.getHours(),T=y.getMinutes(),D=y.getSeconds(),C=x!=
a&&l[2]||S!=c&&l[3]||k!=h&&l[4]||P!=p&&l[5]||T!=d&&l[6]||D!=b&&l[7]||l[1];return a=x,c=S,h=k,p=P,d=T,b=D,C(y)})}}function rh(t,e){let n=es(e);return(o,r,i,s,l)=>r.
map(a=>n(t(a)))}function $i(t,e,n){return new Date(t,e,n)}function sa(t,e){return e(t)}var ih="{YYYY}-{MM}-{DD} {h}:{mm}{aa}";function la(t,e){return(n,o,r,i)=>i==
null?Yi:e(t(o))}function sh(t,e){let n=t.series[e];return n.width?n.stroke(t,e):n.points.width?n.points.stroke(t,e):null}function lh(t,e){return t.series[e].fill(
t,e)}var ah={show:!0,live:!0,isolate:!1,mount:Pf,markers:{show:!0,width:2,stroke:sh,fill:lh,dash:"solid"},idx:null,idxs:null,values:[]};function uh(t,e){let n=t.
cursor.points,o=Pe(),r=n.size(t,e);wt(o,Lo,r),wt(o,No,r);let i=r/-2;wt(o,"marginLeft",i),wt(o,"marginTop",i);let s=n.width(t,e,r);return s&&wt(o,"borderWidth",s),
o}function ch(t,e){let n=t.series[e].points;return n._fill||n._stroke}function fh(t,e){let n=t.series[e].points;return n._stroke||n._fill}function hh(t,e){return t.
series[e].points.size}var Ii=[0,0];function dh(t,e,n){return Ii[0]=e,Ii[1]=n,Ii}function Mr(t,e,n,o=!0){return r=>{r.button==0&&(!o||r.target==e)&&n(r)}}function Wi(t,e,n,o=!0){
return r=>{(!o||r.target==e)&&n(r)}}var ph={show:!0,x:!0,y:!0,lock:!1,move:dh,points:{one:!1,show:uh,size:hh,width:0,stroke:fh,fill:ch},bind:{mousedown:Mr,mouseup:Mr,
click:Mr,dblclick:Mr,mousemove:Wi,mouseleave:Wi,mouseenter:Wi},drag:{setScale:!0,x:!0,y:!1,dist:0,uni:null,click:(t,e)=>{e.stopPropagation(),e.stopImmediatePropagation()},
_x:!1,_y:!1},focus:{dist:(t,e,n,o,r)=>o-r,prox:-1,bias:0},hover:{skip:[void 0],prox:null,bias:0},left:-10,top:-10,idx:null,dataIdx:null,idxs:null,event:null},Ha={
show:!0,stroke:"rgba(0,0,0,0.07)",width:2},os=Dt({},Ha,{filter:Pa}),Va=Dt({},os,{size:10}),qa=Dt({},Ha,{show:!1}),rs='12px system-ui, -apple-system, "Segoe UI",\
 Roboto, "Helvetica Neue", Arial, "Noto Sans", sans-serif, "Apple Color Emoji", "Segoe UI Emoji", "Segoe UI Symbol", "Noto Color Emoji"',Ba="bold "+rs,Ga=1.5,aa={
show:!0,scale:"x",stroke:Ki,space:50,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:Ba,side:2,grid:os,ticks:Va,border:qa,font:rs,lineGap:Ga,rotate:0},
mh="Value",gh="Time",ua={show:!0,scale:"x",auto:!1,sorted:1,min:pt,max:-pt,idxs:[]};function vh(t,e,n,o,r){return e.map(i=>i==null?"":Xi(i))}function bh(t,e,n,o,r,i,s){
let l=[],a=an.get(r)||0;n=s?n:mt(Nr(n,r),a);for(let c=n;c<=o;c=mt(c+r,a))l.push(Object.is(c,-0)?0:c);return l}function qi(t,e,n,o,r,i,s){let l=[],a=t.scales[t.axes[e].
scale].log,c=a==10?Ze:Sa,h=ve(c(n));r=oo(a,h),a==10&&(r=Tn[$e(r,Tn)]);let p=n,d=r*a;a==10&&(d=Tn[$e(d,Tn)]);do l.push(p),p=p+r,a==10&&!an.has(p)&&(p=mt(p,an.get(
r))),p>=d&&(r=p,d=r*a,a==10&&(d=Tn[$e(d,Tn)]));while(p<=o);return l}function _h(t,e,n,o,r,i,s){let a=t.scales[t.axes[e].scale].asinh,c=o>a?qi(t,e,ne(a,n),o,r):[
a],h=o>=0&&n<=0?[0]:[];return(n<-a?qi(t,e,ne(a,-o),-n,r):[a]).reverse().map(d=>-d).concat(h,c)}var ja=/./,wh=/[12357]/,yh=/[125]/,ca=/1/,Bi=(t,e,n,o)=>t.map((r,i)=>e==
4&&r==0||i%o==0&&n.test(r.toExponential()[r<0?1:0])?r:null);function xh(t,e,n,o,r){let i=t.axes[n],s=i.scale,l=t.scales[s],a=t.valToPos,c=i._space,h=a(10,s),p=a(
9,s)-h>=c?ja:a(7,s)-h>=c?wh:a(5,s)-h>=c?yh:ca;if(p==ca){let d=zt(a(1,s)-h);if(d<c)return Bi(e.slice().reverse(),l.distr,p,Ee(c/d)).reverse()}return Bi(e,l.distr,
p,1)}function kh(t,e,n,o,r){let i=t.axes[n],s=i.scale,l=i._space,a=t.valToPos,c=zt(a(1,s)-a(2,s));return c<l?Bi(e.slice().reverse(),3,ja,Ee(l/c)).reverse():e}function Sh(t,e,n,o){
return o==null?Yi:e==null?"":Xi(e)}var fa={show:!0,scale:"y",stroke:Ki,space:30,gap:5,alignTo:1,size:50,labelGap:0,labelSize:30,labelFont:Ba,side:3,grid:os,ticks:Va,
border:qa,font:rs,lineGap:Ga,rotate:0};function Mh(t,e){let n=3+(t||1)*2;return mt(n*e,3)}function Th(t,e){let{scale:n,idxs:o}=t.series[0],r=t._data[0],i=t.valToPos(
r[o[0]],n,!0),s=t.valToPos(r[o[1]],n,!0),l=zt(s-i),a=t.series[e],c=l/(a.points.space*st);return o[1]-o[0]<=c}var ha={scale:null,auto:!0,sorted:0,min:pt,max:-pt},
Ua=(t,e,n,o,r)=>r,da={show:!0,auto:!0,sorted:0,gaps:Ua,alpha:1,facets:[Dt({},ha,{scale:"x"}),Dt({},ha,{scale:"y"})]},pa={scale:"y",auto:!0,sorted:0,show:!0,spanGaps:!1,
gaps:Ua,alpha:1,points:{show:Th,filter:null},values:null,min:pt,max:-pt,idxs:[],path:null,clip:null};function Ph(t,e,n,o,r){return n/10}var Ka={time:!0,auto:!0,
distr:1,log:10,asinh:1,min:null,max:null,dir:1,ori:0},Eh=Dt({},Ka,{time:!1,ori:1}),ma={};function Ya(t,e){let n=ma[t];return n||(n={key:t,plots:[],sub(o){n.plots.
push(o)},unsub(o){n.plots=n.plots.filter(r=>r!=o)},pub(o,r,i,s,l,a,c){for(let h=0;h<n.plots.length;h++)n.plots[h]!=r&&n.plots[h].pub(o,r,i,s,l,a,c)}},t!=null&&(ma[t]=
n)),n}var so=1,Gi=2;function Cn(t,e,n){let o=t.mode,r=t.series[e],i=o==2?t._data[e]:t._data,s=t.scales,l=t.bbox,a=i[0],c=o==2?i[1]:i[e],h=o==2?s[r.facets[0].scale]:
s[t.series[0].scale],p=o==2?s[r.facets[1].scale]:s[r.scale],d=l.left,b=l.top,_=l.width,y=l.height,x=t.valToPosH,S=t.valToPosV;return h.ori==0?n(r,a,c,h,p,x,S,d,
b,_,y,$r,ao,Wr,Za,Xa):n(r,a,c,h,p,S,x,b,d,y,_,Ir,uo,ls,Qa,tu)}function is(t,e){let n=0,o=0,r=rt(t.bands,ts);for(let i=0;i<r.length;i++){let s=r[i];s.series[0]==
e?n=s.dir:s.series[1]==e&&(s.dir==1?o|=1:o|=2)}return[n,o==1?-1:o==2?1:o==3?2:0]}function Ah(t,e,n,o,r){let i=t.mode,s=t.series[e],l=i==2?s.facets[1].scale:s.scale,
a=t.scales[l];return r==-1?a.min:r==1?a.max:a.distr==3?a.dir==1?a.min:a.max:0}function Qe(t,e,n,o,r,i){return Cn(t,e,(s,l,a,c,h,p,d,b,_,y,x)=>{let S=s.pxRound,k=c.
dir*(c.ori==0?1:-1),P=c.ori==0?ao:uo,T,D;k==1?(T=n,D=o):(T=o,D=n);let C=S(p(l[T],c,y,b)),V=S(d(a[T],h,x,_)),R=S(p(l[D],c,y,b)),O=S(d(i==1?h.max:h.min,h,x,_)),H=new Path2D(
r);return P(H,R,O),P(H,C,O),P(H,C,V),H})}function Dr(t,e,n,o,r,i){let s=null;if(t.length>0){s=new Path2D;let l=e==0?Wr:ls,a=n;for(let p=0;p<t.length;p++){let d=t[p];
if(d[1]>d[0]){let b=d[0]-a;b>0&&l(s,a,o,b,o+i),a=d[1]}}let c=n+r-a,h=10;c>0&&l(s,a,o-h/2,c,o+i+h)}return s}function Ch(t,e,n){let o=t[t.length-1];o&&o[0]==e?o[1]=
n:t.push([e,n])}function ss(t,e,n,o,r,i,s){let l=[],a=t.length;for(let c=r==1?n:o;c>=n&&c<=o;c+=r)if(e[c]===null){let p=c,d=c;if(r==1)for(;++c<=o&&e[c]===null;)
d=c;else for(;--c>=n&&e[c]===null;)d=c;let b=i(t[p]),_=d==p?b:i(t[d]),y=p-r;b=s<=0&&y>=0&&y<a?i(t[y]):b;let S=d+r;_=s>=0&&S>=0&&S<a?i(t[S]):_,_>=b&&l.push([b,_])}
return l}function ga(t){return t==0?Ta:t==1?Wt:e=>Mn(e,t)}function Ja(t){let e=t==0?$r:Ir,n=t==0?(r,i,s,l,a,c)=>{r.arcTo(i,s,l,a,c)}:(r,i,s,l,a,c)=>{r.arcTo(s,i,
a,l,c)},o=t==0?(r,i,s,l,a)=>{r.rect(i,s,l,a)}:(r,i,s,l,a)=>{r.rect(s,i,a,l)};return(r,i,s,l,a,c=0,h=0)=>{c==0&&h==0?o(r,i,s,l,a):(c=Ie(c,l/2,a/2),h=Ie(h,l/2,a/2),
e(r,i+c,s),n(r,i+l,s,i+l,s+a,c),n(r,i+l,s+a,i,s+a,h),n(r,i,s+a,i,s,h),n(r,i,s,i+l,s,c),r.closePath())}}var $r=(t,e,n)=>{t.moveTo(e,n)},Ir=(t,e,n)=>{t.moveTo(n,e)},
ao=(t,e,n)=>{t.lineTo(e,n)},uo=(t,e,n)=>{t.lineTo(n,e)},Wr=Ja(0),ls=Ja(1),Za=(t,e,n,o,r,i)=>{t.arc(e,n,o,r,i)},Qa=(t,e,n,o,r,i)=>{t.arc(n,e,o,r,i)},Xa=(t,e,n,o,r,i,s)=>{
t.bezierCurveTo(e,n,o,r,i,s)},tu=(t,e,n,o,r,i,s)=>{t.bezierCurveTo(n,e,r,o,s,i)};function eu(t){return(e,n,o,r,i)=>Cn(e,n,(s,l,a,c,h,p,d,b,_,y,x)=>{let{pxRound:S,
points:k}=s,P,T;c.ori==0?(P=$r,T=Za):(P=Ir,T=Qa);let D=mt(k.width*st,3),C=(k.size-k.width)/2*st,V=mt(C*2,3),R=new Path2D,O=new Path2D,{left:H,top:N,width:J,height:W}=e.
bbox;Wr(O,H-V,N-V,J+V*2,W+V*2);let U=q=>{if(a[q]!=null){let et=S(p(l[q],c,y,b)),j=S(d(a[q],h,x,_));P(R,et+C,j),T(R,et,j,C,0,Tr*2)}};if(i)i.forEach(U);else for(let q=o;q<=
r;q++)U(q);return{stroke:D>0?R:null,fill:R,clip:O,flags:so|Gi}})}function nu(t){return(e,n,o,r,i,s)=>{o!=r&&(i!=o&&s!=o&&t(e,n,o),i!=r&&s!=r&&t(e,n,r),t(e,n,s))}}
var Lh=nu(ao),Nh=nu(uo);function ou(t){let e=rt(t?.alignGaps,0);return(n,o,r,i)=>Cn(n,o,(s,l,a,c,h,p,d,b,_,y,x)=>{[r,i]=Cr(a,r,i);let S=s.pxRound,k=W=>S(p(W,c,y,
b)),P=W=>S(d(W,h,x,_)),T,D;c.ori==0?(T=ao,D=Lh):(T=uo,D=Nh);let C=c.dir*(c.ori==0?1:-1),V={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:so},R=V.
stroke,O=!1;if(i-r>=y*4){let W=B=>n.posToVal(B,c.key,!0),U=null,q=null,et,j,se,yt=k(l[C==1?r:i]),nt=k(l[r]),ft=k(l[i]),Q=W(C==1?nt+1:ft-1);for(let B=C==1?r:i;B>=
r&&B<=i;B+=C){let $t=l[B],xt=(C==1?$t<Q:$t>Q)?yt:k($t),lt=a[B];xt==yt?lt!=null?(j=lt,U==null?(T(R,xt,P(j)),et=U=q=j):j<U?U=j:j>q&&(q=j)):lt===null&&(O=!0):(U!=null&&
D(R,yt,P(U),P(q),P(et),P(j)),lt!=null?(j=lt,T(R,xt,P(j)),U=q=et=j):(U=q=null,lt===null&&(O=!0)),yt=xt,Q=W(yt+C))}U!=null&&U!=q&&se!=yt&&D(R,yt,P(U),P(q),P(et),P(
j))}else for(let W=C==1?r:i;W>=r&&W<=i;W+=C){let U=a[W];U===null?O=!0:U!=null&&T(R,k(l[W]),P(U))}let[N,J]=is(n,o);if(s.fill!=null||N!=0){let W=V.fill=new Path2D(
R),U=s.fillTo(n,o,s.min,s.max,N),q=P(U),et=k(l[r]),j=k(l[i]);C==-1&&([j,et]=[et,j]),T(W,j,q),T(W,et,q)}if(!s.spanGaps){let W=[];O&&W.push(...ss(l,a,r,i,C,k,e)),
V.gaps=W=s.gaps(n,o,r,i,W),V.clip=Dr(W,c.ori,b,_,y,x)}return J!=0&&(V.band=J==2?[Qe(n,o,r,i,R,-1),Qe(n,o,r,i,R,1)]:Qe(n,o,r,i,R,J)),V})}function Rh(t){let e=rt(
t.align,1),n=rt(t.ascDesc,!1),o=rt(t.alignGaps,0),r=rt(t.extend,!1);return(i,s,l,a)=>Cn(i,s,(c,h,p,d,b,_,y,x,S,k,P)=>{[l,a]=Cr(p,l,a);let T=c.pxRound,{left:D,width:C}=i.
bbox,V=nt=>T(_(nt,d,k,x)),R=nt=>T(y(nt,b,P,S)),O=d.ori==0?ao:uo,H={stroke:new Path2D,fill:null,clip:null,band:null,gaps:null,flags:so},N=H.stroke,J=d.dir*(d.ori==
0?1:-1),W=R(p[J==1?l:a]),U=V(h[J==1?l:a]),q=U,et=U;r&&e==-1&&(et=D,O(N,et,W)),O(N,U,W);for(let nt=J==1?l:a;nt>=l&&nt<=a;nt+=J){let ft=p[nt];if(ft==null)continue;
let Q=V(h[nt]),B=R(ft);e==1?O(N,Q,W):O(N,q,B),O(N,Q,B),W=B,q=Q}let j=q;r&&e==1&&(j=D+C,O(N,j,W));let[se,yt]=is(i,s);if(c.fill!=null||se!=0){let nt=H.fill=new Path2D(
N),ft=c.fillTo(i,s,c.min,c.max,se),Q=R(ft);O(nt,j,Q),O(nt,et,Q)}if(!c.spanGaps){let nt=[];nt.push(...ss(h,p,l,a,J,V,o));let ft=c.width*st/2,Q=n||e==1?ft:-ft,B=n||
e==-1?-ft:ft;nt.forEach($t=>{$t[0]+=Q,$t[1]+=B}),H.gaps=nt=c.gaps(i,s,l,a,nt),H.clip=Dr(nt,d.ori,x,S,k,P)}return yt!=0&&(H.band=yt==2?[Qe(i,s,l,a,N,-1),Qe(i,s,l,
a,N,1)]:Qe(i,s,l,a,N,yt)),H})}function va(t,e,n,o,r,i,s=pt){if(t.length>1){let l=null;for(let a=0,c=1/0;a<t.length;a++)if(e[a]!==void 0){if(l!=null){let h=zt(t[a]-
t[l]);h<c&&(c=h,s=zt(n(t[a],o,r,i)-n(t[l],o,r,i)))}l=a}}return s}function Dh(t){t=t||$o;let e=rt(t.size,[.6,pt,1]),n=t.align||0,o=t.gap||0,r=t.radius;r=r==null?
[0,0]:typeof r=="number"?[r,0]:r;let i=tt(r),s=1-e[0],l=rt(e[1],pt),a=rt(e[2],1),c=rt(t.disp,$o),h=rt(t.each,b=>{}),{fill:p,stroke:d}=c;return(b,_,y,x)=>Cn(b,_,
(S,k,P,T,D,C,V,R,O,H,N)=>{let J=S.pxRound,W=n,U=o*st,q=l*st,et=a*st,j,se;T.ori==0?[j,se]=i(b,_):[se,j]=i(b,_);let yt=T.dir*(T.ori==0?1:-1),nt=T.ori==0?Wr:ls,ft=T.
ori==0?h:(z,gt,It,In,hn,Fe,dn)=>{h(z,gt,It,hn,In,dn,Fe)},Q=rt(b.bands,ts).find(z=>z.series[0]==_),B=Q!=null?Q.dir:0,$t=S.fillTo(b,_,S.min,S.max,B),Zt=J(V($t,D,N,
O)),xt,lt,Ae,fe=H,Mt=J(S.width*st),ze=!1,Ue=null,ye=null,Xe=null,Rn=null;p!=null&&(Mt==0||d!=null)&&(ze=!0,Ue=p.values(b,_,y,x),ye=new Map,new Set(Ue).forEach(z=>{
z!=null&&ye.set(z,new Path2D)}),Mt>0&&(Xe=d.values(b,_,y,x),Rn=new Map,new Set(Xe).forEach(z=>{z!=null&&Rn.set(z,new Path2D)})));let{x0:Dn,size:mo}=c;if(Dn!=null&&
mo!=null){W=1,k=Dn.values(b,_,y,x),Dn.unit==2&&(k=k.map(It=>b.posToVal(R+It*H,T.key,!0)));let z=mo.values(b,_,y,x);mo.unit==2?lt=z[0]*H:lt=C(z[0],T,H,R)-C(0,T,H,
R),fe=va(k,P,C,T,H,R,fe),Ae=fe-lt+U}else fe=va(k,P,C,T,H,R,fe),Ae=fe*s+U,lt=fe-Ae;Ae<1&&(Ae=0),Mt>=lt/2&&(Mt=0),Ae<5&&(J=Ta);let Vo=Ae>0,cn=fe-Ae-(Vo?Mt:0);lt=J(
Vi(cn,et,q)),xt=(W==0?lt/2:W==yt?0:lt)-W*yt*((W==0?U/2:0)+(Vo?Mt/2:0));let Qt={stroke:null,fill:null,clip:null,band:null,gaps:null,flags:0},$n=ze?null:new Path2D,
Ke=null;if(Q!=null)Ke=b.data[Q.series[1]];else{let{y0:z,y1:gt}=c;z!=null&&gt!=null&&(P=gt.values(b,_,y,x),Ke=z.values(b,_,y,x))}let fn=j*lt,Z=se*lt;for(let z=yt==
1?y:x;z>=y&&z<=x;z+=yt){let gt=P[z];if(gt==null)continue;if(Ke!=null){let le=Ke[z]??0;if(gt-le==0)continue;Zt=V(le,D,N,O)}let It=T.distr!=2||c!=null?k[z]:z,In=C(
It,T,H,R),hn=V(rt(gt,$t),D,N,O),Fe=J(In-xt),dn=J(ne(hn,Zt)),he=J(Ie(hn,Zt)),xe=dn-he;if(gt!=null){let le=gt<0?Z:fn,Ce=gt<0?fn:Z;ze?(Mt>0&&Xe[z]!=null&&nt(Rn.get(
Xe[z]),Fe,he+ve(Mt/2),lt,ne(0,xe-Mt),le,Ce),Ue[z]!=null&&nt(ye.get(Ue[z]),Fe,he+ve(Mt/2),lt,ne(0,xe-Mt),le,Ce)):nt($n,Fe,he+ve(Mt/2),lt,ne(0,xe-Mt),le,Ce),ft(b,
_,z,Fe-Mt/2,he,lt+Mt,xe)}}return Mt>0?Qt.stroke=ze?Rn:$n:ze||(Qt._fill=S.width==0?S._fill:S._stroke??S._fill,Qt.width=0),Qt.fill=ze?ye:$n,Qt})}function $h(t,e){
let n=rt(e?.alignGaps,0);return(o,r,i,s)=>Cn(o,r,(l,a,c,h,p,d,b,_,y,x,S)=>{[i,s]=Cr(c,i,s);let k=l.pxRound,P=j=>k(d(j,h,x,_)),T=j=>k(b(j,p,S,y)),D,C,V;h.ori==0?
(D=$r,V=ao,C=Xa):(D=Ir,V=uo,C=tu);let R=h.dir*(h.ori==0?1:-1),O=P(a[R==1?i:s]),H=O,N=[],J=[];for(let j=R==1?i:s;j>=i&&j<=s;j+=R)if(c[j]!=null){let yt=a[j],nt=P(
yt);N.push(H=nt),J.push(T(c[j]))}let W={stroke:t(N,J,D,V,C,k),fill:null,clip:null,band:null,gaps:null,flags:so},U=W.stroke,[q,et]=is(o,r);if(l.fill!=null||q!=0){
let j=W.fill=new Path2D(U),se=l.fillTo(o,r,l.min,l.max,q),yt=T(se);V(j,H,yt),V(j,O,yt)}if(!l.spanGaps){let j=[];j.push(...ss(a,c,i,s,R,P,n)),W.gaps=j=l.gaps(o,r,
i,s,j),W.clip=Dr(j,h.ori,_,y,x,S)}return et!=0&&(W.band=et==2?[Qe(o,r,i,s,U,-1),Qe(o,r,i,s,U,1)]:Qe(o,r,i,s,U,et)),W})}function Ih(t){return $h(Wh,t)}function Wh(t,e,n,o,r,i){
let s=t.length;if(s<2)return null;let l=new Path2D;if(n(l,t[0],e[0]),s==2)o(l,t[1],e[1]);else{let a=Array(s),c=Array(s-1),h=Array(s-1),p=Array(s-1);for(let d=0;d<
s-1;d++)h[d]=e[d+1]-e[d],p[d]=t[d+1]-t[d],c[d]=h[d]/p[d];a[0]=c[0];for(let d=1;d<s-1;d++)c[d]===0||c[d-1]===0||c[d-1]>0!=c[d]>0?a[d]=0:(a[d]=3*(p[d-1]+p[d])/((2*
p[d]+p[d-1])/c[d-1]+(p[d]+2*p[d-1])/c[d]),isFinite(a[d])||(a[d]=0));a[s-1]=c[s-2];for(let d=0;d<s-1;d++)r(l,t[d]+p[d]/3,e[d]+a[d]*p[d]/3,t[d+1]-p[d]/3,e[d+1]-a[d+
1]*p[d]/3,t[d+1],e[d+1])}return l}var ji=new Set;function ba(){for(let t of ji)t.syncRect(!0)}lo&&(En(vf,no,ba),En(bf,no,ba,!0),En(Pr,no,()=>{jt.pxRatio=st}));var zh=ou(),
Fh=eu();function _a(t,e,n,o){return(o?[t[0],t[1]].concat(t.slice(2)):[t[0]].concat(t.slice(1))).map((i,s)=>Ui(i,s,e,n))}function Oh(t,e){return t.map((n,o)=>o==
0?{}:Dt({},e,n))}function Ui(t,e,n,o){return Dt({},e==0?n:o,t)}function ru(t,e,n){return e==null?ro:[e,n]}var Hh=ru;function Vh(t,e,n){return e==null?ro:Er(e,n,
Qi,!0)}function iu(t,e,n,o){return e==null?ro:Lr(e,n,t.scales[o].log,!1)}var qh=iu;function su(t,e,n,o){return e==null?ro:Zi(e,n,t.scales[o].log,!1)}var Bh=su;function Gh(t,e,n,o,r){
let i=ne(Zl(t),Zl(e)),s=e-t,l=$e(r/o*s,n);do{let a=n[l],c=o*a/s;if(c>=r&&i+(a<5?an.get(a):0)<=17)return[a,c]}while(++l<n.length);return[0,0]}function wa(t){let e,
n;return t=t.replace(/(\d+)px/,(o,r)=>(e=Wt((n=+r)*st))+"px"),[t,e,n]}function jh(t){t.show&&[t.font,t.labelFont].forEach(e=>{let n=mt(e[2]*st,1);e[0]=e[0].replace(
/[0-9.]+px/,n+"px"),e[1]=n})}function jt(t,e,n){let o={mode:rt(t.mode,1)},r=o.mode;function i(u,f,m,g){let w=f.valToPct(u);return g+m*(f.dir==-1?1-w:w)}function s(u,f,m,g){
let w=f.valToPct(u);return g+m*(f.dir==-1?w:1-w)}function l(u,f,m,g){return f.ori==0?i(u,f,m,g):s(u,f,m,g)}o.valToPosH=i,o.valToPosV=s;let a=!1;o.status=0;let c=o.
root=Pe(Qc);if(t.id!=null&&(c.id=t.id),ge(c,t.class),t.title){let u=Pe(ef,c);u.textContent=t.title}let h=De("canvas"),p=o.ctx=h.getContext("2d"),d=Pe(nf,c);En("\
click",d,u=>{u.target===_&&(vt!=Un||kt!=Kn)&&Kt.click(o,u)},!0);let b=o.under=Pe(of,d);d.appendChild(h);let _=o.over=Pe(rf,d);t=io(t);let y=+rt(t.pxAlign,1),x=ga(
y);(t.plugins||[]).forEach(u=>{u.opts&&(t=u.opts(o,t)||t)});let S=t.ms||.001,k=o.series=r==1?_a(t.series||[],ua,pa,!1):Oh(t.series||[null],da),P=o.axes=_a(t.axes||
[],aa,fa,!0),T=o.scales={},D=o.bands=t.bands||[];D.forEach(u=>{u.fill=tt(u.fill||null),u.dir=rt(u.dir,-1)});let C=r==2?k[1].facets[0].scale:k[0].scale,V={axes:gc,
series:fc},R=(t.drawOrder||["axes","series"]).map(u=>V[u]);function O(u){let f=u.distr==3?m=>Ze(m>0?m:u.clamp(o,m,u.min,u.max,u.key)):u.distr==4?m=>Di(m,u.asinh):
u.distr==100?m=>u.fwd(m):m=>m;return m=>{let g=f(m),{_min:w,_max:M}=u,E=M-w;return(g-w)/E}}function H(u){let f=T[u];if(f==null){let m=(t.scales||$o)[u]||$o;if(m.
from!=null){H(m.from);let g=Dt({},T[m.from],m,{key:u});g.valToPct=O(g),T[u]=g}else{f=T[u]=Dt({},u==C?Ka:Eh,m),f.key=u;let g=f.time,w=f.range,M=ln(w);if((u!=C||r==
2&&!g)&&(M&&(w[0]==null||w[1]==null)&&(w={min:w[0]==null?Kl:{mode:1,hard:w[0],soft:w[0]},max:w[1]==null?Kl:{mode:1,hard:w[1],soft:w[1]}},M=!1),!M&&Rr(w))){let E=w;
w=(A,L,$)=>L==null?ro:Er(L,$,E)}f.range=tt(w||(g?Hh:u==C?f.distr==3?qh:f.distr==4?Bh:ru:f.distr==3?iu:f.distr==4?su:Vh)),f.auto=tt(M?!1:f.auto),f.clamp=tt(f.clamp||
Ph),f._min=f._max=null,f.valToPct=O(f)}}}H("x"),H("y"),r==1&&k.forEach(u=>{H(u.scale)}),P.forEach(u=>{H(u.scale)});for(let u in t.scales)H(u);let N=T[C],J=N.distr,
W,U;N.ori==0?(ge(c,Xc),W=i,U=s):(ge(c,tf),W=s,U=i);let q={};for(let u in T){let f=T[u];(f.min!=null||f.max!=null)&&(q[u]={min:f.min,max:f.max},f.min=f.max=null)}
let et=t.tzDate||(u=>new Date(Wt(u/S))),j=t.fmtDate||es,se=S==1?th(et):oh(et),yt=ia(et,ra(S==1?Xf:nh,j)),nt=la(et,sa(ih,j)),ft=[],Q=o.legend=Dt({},ah,t.legend),
B=o.cursor=Dt({},ph,{drag:{y:r==2}},t.cursor),$t=Q.show,Zt=B.show,xt=Q.markers;Q.idxs=ft,xt.width=tt(xt.width),xt.dash=tt(xt.dash),xt.stroke=tt(xt.stroke),xt.fill=
tt(xt.fill);let lt,Ae,fe,Mt=[],ze=[],Ue,ye=!1,Xe={};if(Q.live){let u=k[1]?k[1].values:null;ye=u!=null,Ue=ye?u(o,1,0):{_:0};for(let f in Ue)Xe[f]=Yi}if($t)if(lt=
De("table",ff,c),fe=De("tbody",null,lt),Q.mount(o,lt),ye){Ae=De("thead",null,lt,fe);let u=De("tr",null,Ae);De("th",null,u);for(var Rn in Ue)De("th",$l,u).textContent=
Rn}else ge(lt,df),Q.live&&ge(lt,hf);let Dn={show:!0},mo={show:!1};function Vo(u,f){if(f==0&&(ye||!Q.live||r==2))return ro;let m=[],g=De("tr",pf,fe,fe.childNodes[f]);
ge(g,u.class),u.show||ge(g,Pn);let w=De("th",null,g);if(xt.show){let A=Pe(mf,w);if(f>0){let L=xt.width(o,f);L&&(A.style.border=L+"px "+xt.dash(o,f)+" "+xt.stroke(
o,f)),A.style.background=xt.fill(o,f)}}let M=Pe($l,w);u.label instanceof HTMLElement?M.appendChild(u.label):M.textContent=u.label,f>0&&(xt.show||(M.style.color=
u.width>0?xt.stroke(o,f):xt.fill(o,f)),Qt("click",w,A=>{if(B._lock)return;mn(A);let L=k.indexOf(u);if((A.ctrlKey||A.metaKey)!=Q.isolate){let $=k.some((I,F)=>F>0&&
F!=L&&I.show);k.forEach((I,F)=>{F>0&&He(F,$?F==L?Dn:mo:Dn,!0,Lt.setSeries)})}else He(L,{show:!u.show},!0,Lt.setSeries)},!1),zn&&Qt(Fl,w,A=>{B._lock||(mn(A),He(k.
indexOf(u),Jn,!0,Lt.setSeries))},!1));for(var E in Ue){let A=De("td",gf,g);A.textContent="--",m.push(A)}return[g,m]}let cn=new Map;function Qt(u,f,m,g=!0){let w=cn.
get(f)||{},M=B.bind[u](o,f,m,g);M&&(En(u,f,w[u]=M),cn.set(f,w))}function $n(u,f,m){let g=cn.get(f)||{};for(let w in g)(u==null||w==u)&&(Hi(w,f,g[w]),delete g[w]);
u==null&&cn.delete(f)}let Ke=0,fn=0,Z=0,z=0,gt=0,It=0,In=gt,hn=It,Fe=Z,dn=z,he=0,xe=0,le=0,Ce=0;o.bbox={};let Yr=!1,qo=!1,Wn=!1,pn=!1,Bo=!1,ke=!1;function Jr(u,f,m){
(m||u!=o.width||f!=o.height)&&ks(u,f),qn(!1),Wn=!0,qo=!0,Bn()}function ks(u,f){o.width=Ke=Z=u,o.height=fn=z=f,gt=It=0,rc(),ic();let m=o.bbox;he=m.left=Mn(gt*st,
.5),xe=m.top=Mn(It*st,.5),le=m.width=Mn(Z*st,.5),Ce=m.height=Mn(z*st,.5)}let ec=3;function nc(){let u=!1,f=0;for(;!u;){f++;let m=pc(f),g=mc(f);u=f==ec||m&&g,u||
(ks(o.width,o.height),qo=!0)}}function oc({width:u,height:f}){Jr(u,f)}o.setSize=oc;function rc(){let u=!1,f=!1,m=!1,g=!1;P.forEach((w,M)=>{if(w.show&&w._show){let{
side:E,_size:A}=w,L=E%2,$=w.label!=null?w.labelSize:0,I=A+$;I>0&&(L?(Z-=I,E==3?(gt+=I,g=!0):m=!0):(z-=I,E==0?(It+=I,u=!0):f=!0))}}),gn[0]=u,gn[1]=m,gn[2]=f,gn[3]=
g,Z-=tn[1]+tn[3],gt+=tn[3],z-=tn[2]+tn[0],It+=tn[0]}function ic(){let u=gt+Z,f=It+z,m=gt,g=It;function w(M,E){switch(M){case 1:return u+=E,u-E;case 2:return f+=
E,f-E;case 3:return m-=E,m+E;case 0:return g-=E,g+E}}P.forEach((M,E)=>{if(M.show&&M._show){let A=M.side;M._pos=w(A,M._size),M.label!=null&&(M._lpos=w(A,M.labelSize))}})}
if(B.dataIdx==null){let u=B.hover,f=u.skip=new Set(u.skip??[]);f.add(void 0);let m=u.prox=tt(u.prox),g=u.bias??=0;B.dataIdx=(w,M,E,A)=>{if(M==0)return E;let L=E,
$=m(w,M,E,A)??pt,I=$>=0&&$<pt,F=N.ori==0?Z:z,Y=B.left,it=e[0],ot=e[M];if(f.has(ot[E])){L=null;let X=null,K=null,G;if(g==0||g==-1)for(G=E;X==null&&G-- >0;)f.has(
ot[G])||(X=G);if(g==0||g==1)for(G=E;K==null&&G++<ot.length;)f.has(ot[G])||(K=G);if(X!=null||K!=null)if(I){let _t=X==null?-1/0:W(it[X],N,F,0),Et=K==null?1/0:W(it[K],
N,F,0),Bt=Y-_t,ht=Et-Y;Bt<=ht?Bt<=$&&(L=X):ht<=$&&(L=K)}else L=K==null?X:X==null?K:E-X<=K-E?X:K}else I&&zt(Y-W(it[E],N,F,0))>$&&(L=null);return L}}let mn=u=>{B.
event=u};B.idxs=ft,B._lock=!1;let Yt=B.points;Yt.show=tt(Yt.show),Yt.size=tt(Yt.size),Yt.stroke=tt(Yt.stroke),Yt.width=tt(Yt.width),Yt.fill=tt(Yt.fill);let Oe=o.
focus=Dt({},t.focus||{alpha:.3},B.focus),zn=Oe.prox>=0,Fn=zn&&Yt.one,Se=[],On=[],Hn=[];function Ss(u,f){let m=Yt.show(o,f);if(m instanceof HTMLElement)return ge(
m,cf),ge(m,u.class),Ge(m,-10,-10,Z,z),_.insertBefore(m,Se[f]),m}function Ms(u,f){if(r==1||f>0){let m=r==1&&T[u.scale].time,g=u.value;u.value=m?ta(g)?la(et,sa(g,
j)):g||nt:g||Sh,u.label=u.label||(m?gh:mh)}if(Fn||f>0){u.width=u.width==null?1:u.width,u.paths=u.paths||zh||Ef,u.fillTo=tt(u.fillTo||Ah),u.pxAlign=+rt(u.pxAlign,
y),u.pxRound=ga(u.pxAlign),u.stroke=tt(u.stroke||null),u.fill=tt(u.fill||null),u._stroke=u._fill=u._paths=u._focus=null;let m=Mh(ne(1,u.width),1),g=u.points=Dt(
{},{size:m,width:ne(1,m*.2),stroke:u.stroke,space:m*2,paths:Fh,_stroke:null,_fill:null},u.points);g.show=tt(g.show),g.filter=tt(g.filter),g.fill=tt(g.fill),g.stroke=
tt(g.stroke),g.paths=tt(g.paths),g.pxAlign=u.pxAlign}if($t){let m=Vo(u,f);Mt.splice(f,0,m[0]),ze.splice(f,0,m[1]),Q.values.push(null)}if(Zt){ft.splice(f,0,null);
let m=null;Fn?f==0&&(m=Ss(u,f)):f>0&&(m=Ss(u,f)),Se.splice(f,0,m),On.splice(f,0,0),Hn.splice(f,0,0)}qt("addSeries",f)}function sc(u,f){f=f??k.length,u=r==1?Ui(u,
f,ua,pa):Ui(u,f,{},da),k.splice(f,0,u),Ms(k[f],f)}o.addSeries=sc;function lc(u){if(k.splice(u,1),$t){Q.values.splice(u,1),ze.splice(u,1);let f=Mt.splice(u,1)[0];
$n(null,f.firstChild),f.remove()}Zt&&(ft.splice(u,1),Se.splice(u,1)[0].remove(),On.splice(u,1),Hn.splice(u,1)),qt("delSeries",u)}o.delSeries=lc;let gn=[!1,!1,!1,
!1];function ac(u,f){if(u._show=u.show,u.show){let m=u.side%2,g=T[u.scale];g==null&&(u.scale=m?k[1].scale:C,g=T[u.scale]);let w=g.time;u.size=tt(u.size),u.space=
tt(u.space),u.rotate=tt(u.rotate),ln(u.incrs)&&u.incrs.forEach(E=>{!an.has(E)&&an.set(E,Aa(E))}),u.incrs=tt(u.incrs||(g.distr==2?Jf:w?S==1?Qf:eh:Tn)),u.splits=tt(
u.splits||(w&&g.distr==1?se:g.distr==3?qi:g.distr==4?_h:bh)),u.stroke=tt(u.stroke),u.grid.stroke=tt(u.grid.stroke),u.ticks.stroke=tt(u.ticks.stroke),u.border.stroke=
tt(u.border.stroke);let M=u.values;u.values=ln(M)&&!ln(M[0])?tt(M):w?ln(M)?ia(et,ra(M,j)):ta(M)?rh(et,M):M||yt:M||vh,u.filter=tt(u.filter||(g.distr>=3&&g.log==10?
xh:g.distr==3&&g.log==2?kh:Pa)),u.font=wa(u.font),u.labelFont=wa(u.labelFont),u._size=u.size(o,null,f,0),u._space=u._rotate=u._incrs=u._found=u._splits=u._values=
null,u._size>0&&(gn[f]=!0,u._el=Pe(sf,d))}}function go(u,f,m,g){let[w,M,E,A]=m,L=f%2,$=0;return L==0&&(A||M)&&($=f==0&&!w||f==2&&!E?Wt(aa.size/3):0),L==1&&(w||E)&&
($=f==1&&!M||f==3&&!A?Wt(fa.size/2):0),$}let Ts=o.padding=(t.padding||[go,go,go,go]).map(u=>tt(rt(u,go))),tn=o._padding=Ts.map((u,f)=>u(o,f,gn,0)),Ut,Ft=null,Ot=null,
Go=r==1?k[0].idxs:null,Le=null,vo=!1;function Ps(u,f){if(e=u??[],o.data=o._data=e,r==2){Ut=0;for(let m=1;m<k.length;m++)Ut+=e[m][0].length}else{e.length==0&&(o.
data=o._data=e=[[]]),Le=e[0],Ut=Le.length;let m=e;if(J==2){m=e.slice();let g=m[0]=Array(Ut);for(let w=0;w<Ut;w++)g[w]=w}o._data=e=m}if(qn(!0),qt("setData"),J==2&&
(Wn=!0),f!==!1){let m=N;m.auto(o,vo)?Zr():nn(C,m.min,m.max),pn=pn||B.left>=0,ke=!0,Bn()}}o.setData=Ps;function Zr(){vo=!0;let u,f;r==1&&(Ut>0?(Ft=Go[0]=0,Ot=Go[1]=
Ut-1,u=e[0][Ft],f=e[0][Ot],J==2?(u=Ft,f=Ot):u==f&&(J==3?[u,f]=Lr(u,u,N.log,!1):J==4?[u,f]=Zi(u,u,N.log,!1):N.time?f=u+Wt(86400/S):[u,f]=Er(u,f,Qi,!0))):(Ft=Go[0]=
u=null,Ot=Go[1]=f=null)),nn(C,u,f)}let jo,Vn,Qr,Xr,ti,ei,ni,oi,ri,ae;function Es(u,f,m,g,w,M){u??=Wl,m??=ts,g??="butt",w??=Wl,M??="round",u!=jo&&(p.strokeStyle=
jo=u),w!=Vn&&(p.fillStyle=Vn=w),f!=Qr&&(p.lineWidth=Qr=f),M!=ti&&(p.lineJoin=ti=M),g!=ei&&(p.lineCap=ei=g),m!=Xr&&p.setLineDash(Xr=m)}function As(u,f,m,g){f!=Vn&&
(p.fillStyle=Vn=f),u!=ni&&(p.font=ni=u),m!=oi&&(p.textAlign=oi=m),g!=ri&&(p.textBaseline=ri=g)}function ii(u,f,m,g,w=0){if(g.length>0&&u.auto(o,vo)&&(f==null||f.
min==null)){let M=rt(Ft,0),E=rt(Ot,g.length-1),A=m.min==null?xf(g,M,E,w,u.distr==3):[m.min,m.max];u.min=Ie(u.min,m.min=A[0]),u.max=ne(u.max,m.max=A[1])}}let Cs={
min:null,max:null};function uc(){for(let g in T){let w=T[g];q[g]==null&&(w.min==null||q[C]!=null&&w.auto(o,vo))&&(q[g]=Cs)}for(let g in T){let w=T[g];q[g]==null&&
w.from!=null&&q[w.from]!=null&&(q[g]=Cs)}q[C]!=null&&qn(!0);let u={};for(let g in q){let w=q[g];if(w!=null){let M=u[g]=io(T[g],Lf);if(w.min!=null)Dt(M,w);else if(g!=
C||r==2)if(Ut==0&&M.from==null){let E=M.range(o,null,null,g);M.min=E[0],M.max=E[1]}else M.min=pt,M.max=-pt}}if(Ut>0){k.forEach((g,w)=>{if(r==1){let M=g.scale,E=q[M];
if(E==null)return;let A=u[M];if(w==0){let L=A.range(o,A.min,A.max,M);A.min=L[0],A.max=L[1],Ft=$e(A.min,e[0]),Ot=$e(A.max,e[0]),Ot-Ft>1&&(e[0][Ft]<A.min&&Ft++,e[0][Ot]>
A.max&&Ot--),g.min=Le[Ft],g.max=Le[Ot]}else g.show&&g.auto&&ii(A,E,g,e[w],g.sorted);g.idxs[0]=Ft,g.idxs[1]=Ot}else if(w>0&&g.show&&g.auto){let[M,E]=g.facets,A=M.
scale,L=E.scale,[$,I]=e[w],F=u[A],Y=u[L];F!=null&&ii(F,q[A],M,$,M.sorted),Y!=null&&ii(Y,q[L],E,I,E.sorted),g.min=E.min,g.max=E.max}});for(let g in u){let w=u[g],
M=q[g];if(w.from==null&&(M==null||M.min==null)){let E=w.range(o,w.min==pt?null:w.min,w.max==-pt?null:w.max,g);w.min=E[0],w.max=E[1]}}}for(let g in u){let w=u[g];
if(w.from!=null){let M=u[w.from];if(M.min==null)w.min=w.max=null;else{let E=w.range(o,M.min,M.max,g);w.min=E[0],w.max=E[1]}}}let f={},m=!1;for(let g in u){let w=u[g],
M=T[g];if(M.min!=w.min||M.max!=w.max){M.min=w.min,M.max=w.max;let E=M.distr;M._min=E==3?Ze(M.min):E==4?Di(M.min,M.asinh):E==100?M.fwd(M.min):M.min,M._max=E==3?Ze(
M.max):E==4?Di(M.max,M.asinh):E==100?M.fwd(M.max):M.max,f[g]=m=!0}}if(m){k.forEach((g,w)=>{r==2?w>0&&f.y&&(g._paths=null):f[g.scale]&&(g._paths=null)});for(let g in f)
Wn=!0,qt("setScale",g);Zt&&B.left>=0&&(pn=ke=!0)}for(let g in q)q[g]=null}function cc(u){let f=Vi(Ft-1,0,Ut-1),m=Vi(Ot+1,0,Ut-1);for(;u[f]==null&&f>0;)f--;for(;u[m]==
null&&m<Ut-1;)m++;return[f,m]}function fc(){if(Ut>0){let u=k.some(f=>f._focus)&&ae!=Oe.alpha;u&&(p.globalAlpha=ae=Oe.alpha),k.forEach((f,m)=>{if(m>0&&f.show&&(Ls(
m,!1),Ls(m,!0),f._paths==null)){let g=ae;ae!=f.alpha&&(p.globalAlpha=ae=f.alpha);let w=r==2?[0,e[m][0].length-1]:cc(e[m]);f._paths=f.paths(o,m,w[0],w[1]),ae!=g&&
(p.globalAlpha=ae=g)}}),k.forEach((f,m)=>{if(m>0&&f.show){let g=ae;ae!=f.alpha&&(p.globalAlpha=ae=f.alpha),f._paths!=null&&Ns(m,!1);{let w=f._paths!=null?f._paths.
gaps:null,M=f.points.show(o,m,Ft,Ot,w),E=f.points.filter(o,m,M,w);(M||E)&&(f.points._paths=f.points.paths(o,m,Ft,Ot,E),Ns(m,!0))}ae!=g&&(p.globalAlpha=ae=g),qt(
"drawSeries",m)}}),u&&(p.globalAlpha=ae=1)}}function Ls(u,f){let m=f?k[u].points:k[u];m._stroke=m.stroke(o,u),m._fill=m.fill(o,u)}function Ns(u,f){let m=f?k[u].
points:k[u],{stroke:g,fill:w,clip:M,flags:E,_stroke:A=m._stroke,_fill:L=m._fill,_width:$=m.width}=m._paths;$=mt($*st,3);let I=null,F=$%2/2;f&&L==null&&(L=$>0?"#\
fff":A);let Y=m.pxAlign==1&&F>0;if(Y&&p.translate(F,F),!f){let it=he-$/2,ot=xe-$/2,X=le+$,K=Ce+$;I=new Path2D,I.rect(it,ot,X,K)}f?si(A,$,m.dash,m.cap,L,g,w,E,M):
hc(u,A,$,m.dash,m.cap,L,g,w,E,I,M),Y&&p.translate(-F,-F)}function hc(u,f,m,g,w,M,E,A,L,$,I){let F=!1;L!=0&&D.forEach((Y,it)=>{if(Y.series[0]==u){let ot=k[Y.series[1]],
X=e[Y.series[1]],K=(ot._paths||$o).band;ln(K)&&(K=Y.dir==1?K[0]:K[1]);let G,_t=null;ot.show&&K&&Sf(X,Ft,Ot)?(_t=Y.fill(o,it)||M,G=ot._paths.clip):K=null,si(f,m,
g,w,_t,E,A,L,$,I,G,K),F=!0}}),F||si(f,m,g,w,M,E,A,L,$,I)}let Rs=so|Gi;function si(u,f,m,g,w,M,E,A,L,$,I,F){Es(u,f,m,g,w),(L||$||F)&&(p.save(),L&&p.clip(L),$&&p.
clip($)),F?(A&Rs)==Rs?(p.clip(F),I&&p.clip(I),Ko(w,E),Uo(u,M,f)):A&Gi?(Ko(w,E),p.clip(F),Uo(u,M,f)):A&so&&(p.save(),p.clip(F),I&&p.clip(I),Ko(w,E),p.restore(),Uo(
u,M,f)):(Ko(w,E),Uo(u,M,f)),(L||$||F)&&p.restore()}function Uo(u,f,m){m>0&&(f instanceof Map?f.forEach((g,w)=>{p.strokeStyle=jo=w,p.stroke(g)}):f!=null&&u&&p.stroke(
f))}function Ko(u,f){f instanceof Map?f.forEach((m,g)=>{p.fillStyle=Vn=g,p.fill(m)}):f!=null&&u&&p.fill(f)}function dc(u,f,m,g){let w=P[u],M;if(g<=0)M=[0,0];else{
let E=w._space=w.space(o,u,f,m,g),A=w._incrs=w.incrs(o,u,f,m,g,E);M=Gh(f,m,A,g,E)}return w._found=M}function li(u,f,m,g,w,M,E,A,L,$){let I=E%2/2;y==1&&p.translate(
I,I),Es(A,E,L,$,A),p.beginPath();let F,Y,it,ot,X=w+(g==0||g==3?-M:M);m==0?(Y=w,ot=X):(F=w,it=X);for(let K=0;K<u.length;K++)f[K]!=null&&(m==0?F=it=u[K]:Y=ot=u[K],
p.moveTo(F,Y),p.lineTo(it,ot));p.stroke(),y==1&&p.translate(-I,-I)}function pc(u){let f=!0;return P.forEach((m,g)=>{if(!m.show)return;let w=T[m.scale];if(w.min==
null){m._show&&(f=!1,m._show=!1,qn(!1));return}else m._show||(f=!1,m._show=!0,qn(!1));let M=m.side,E=M%2,{min:A,max:L}=w,[$,I]=dc(g,A,L,E==0?Z:z);if(I==0)return;
let F=w.distr==2,Y=m._splits=m.splits(o,g,A,L,$,I,F),it=w.distr==2?Y.map(G=>Le[G]):Y,ot=w.distr==2?Le[Y[1]]-Le[Y[0]]:$,X=m._values=m.values(o,m.filter(o,it,g,I,
ot),g,I,ot);m._rotate=M==2?m.rotate(o,X,g,I):0;let K=m._size;m._size=Ee(m.size(o,X,g,u)),K!=null&&m._size!=K&&(f=!1)}),f}function mc(u){let f=!0;return Ts.forEach(
(m,g)=>{let w=m(o,g,gn,u);w!=tn[g]&&(f=!1),tn[g]=w}),f}function gc(){for(let u=0;u<P.length;u++){let f=P[u];if(!f.show||!f._show)continue;let m=f.side,g=m%2,w,M,
E=f.stroke(o,u),A=m==0||m==3?-1:1,[L,$]=f._found;if(f.label!=null){let te=f.labelGap*A,me=Wt((f._lpos+te)*st);As(f.labelFont[0],E,"center",m==2?"top":Il),p.save(),
g==1?(w=M=0,p.translate(me,Wt(xe+Ce/2)),p.rotate((m==3?-Tr:Tr)/2)):(w=Wt(he+le/2),M=me);let _n=Ma(f.label)?f.label(o,u,L,$):f.label;p.fillText(_n,w,M),p.restore()}
if($==0)continue;let I=T[f.scale],F=g==0?le:Ce,Y=g==0?he:xe,it=f._splits,ot=I.distr==2?it.map(te=>Le[te]):it,X=I.distr==2?Le[it[1]]-Le[it[0]]:L,K=f.ticks,G=f.border,
_t=K.show?K.size:0,Et=Wt(_t*st),Bt=Wt((f.alignTo==2?f._size-_t-f.gap:f.gap)*st),ht=f._rotate*-Tr/180,At=x(f._pos*st),de=(Et+Bt)*A,Xt=At+de;M=g==0?Xt:0,w=g==1?Xt:
0;let Me=f.font[0],Ne=f.align==1?to:f.align==2?Li:ht>0?to:ht<0?Li:g==0?"center":m==3?Li:to,qe=ht||g==1?"middle":m==2?"top":Il;As(Me,E,Ne,qe);let pe=f.font[1]*f.
lineGap,Te=it.map(te=>x(l(te,I,F,Y))),Re=f._values;for(let te=0;te<Re.length;te++){let me=Re[te];if(me!=null){g==0?w=Te[te]:M=Te[te],me=""+me;let _n=me.indexOf(
`
`)==-1?[me]:me.split(/\n/gm);for(let ee=0;ee<_n.length;ee++){let Qs=_n[ee];ht?(p.save(),p.translate(w,M+ee*pe),p.rotate(ht),p.fillText(Qs,0,0),p.restore()):p.fillText(
Qs,w,M+ee*pe)}}}K.show&&li(Te,K.filter(o,ot,u,$,X),g,m,At,Et,mt(K.width*st,3),K.stroke(o,u),K.dash,K.cap);let Be=f.grid;Be.show&&li(Te,Be.filter(o,ot,u,$,X),g,g==
0?2:1,g==0?xe:he,g==0?Ce:le,mt(Be.width*st,3),Be.stroke(o,u),Be.dash,Be.cap),G.show&&li([At],[1],g==0?1:0,g==0?1:2,g==1?xe:he,g==1?Ce:le,mt(G.width*st,3),G.stroke(
o,u),G.dash,G.cap)}qt("drawAxes")}function qn(u){k.forEach((f,m)=>{m>0&&(f._paths=null,u&&(r==1?(f.min=null,f.max=null):f.facets.forEach(g=>{g.min=null,g.max=null})))})}
let Yo=!1,ai=!1,bo=[];function vc(){ai=!1;for(let u=0;u<bo.length;u++)qt(...bo[u]);bo.length=0}function Bn(){Yo||(zf(Ds),Yo=!0)}function bc(u,f=!1){Yo=!0,ai=f,u(
o),Ds(),f&&bo.length>0&&queueMicrotask(vc)}o.batch=bc;function Ds(){if(Yr&&(uc(),Yr=!1),Wn&&(nc(),Wn=!1),qo){if(wt(b,to,gt),wt(b,"top",It),wt(b,Lo,Z),wt(b,No,z),
wt(_,to,gt),wt(_,"top",It),wt(_,Lo,Z),wt(_,No,z),wt(d,Lo,Ke),wt(d,No,fn),h.width=Wt(Ke*st),h.height=Wt(fn*st),P.forEach(({_el:u,_show:f,_size:m,_pos:g,side:w})=>{
if(u!=null)if(f){let M=w===3||w===0?m:0,E=w%2==1;wt(u,E?"left":"top",g-M),wt(u,E?"width":"height",m),wt(u,E?"top":"left",E?It:gt),wt(u,E?"height":"width",E?z:Z),
Oi(u,Pn)}else ge(u,Pn)}),jo=Vn=Qr=ti=ei=ni=oi=ri=Xr=null,ae=1,yo(!0),gt!=In||It!=hn||Z!=Fe||z!=dn){qn(!1);let u=Z/Fe,f=z/dn;if(Zt&&!pn&&B.left>=0){B.left*=u,B.top*=
f,Gn&&Ge(Gn,Wt(B.left),0,Z,z),jn&&Ge(jn,0,Wt(B.top),Z,z);for(let m=0;m<Se.length;m++){let g=Se[m];g!=null&&(On[m]*=u,Hn[m]*=f,Ge(g,Ee(On[m]),Ee(Hn[m]),Z,z))}}if(bt.
show&&!Bo&&bt.left>=0&&bt.width>0){bt.left*=u,bt.width*=u,bt.top*=f,bt.height*=f;for(let m in pi)wt(Yn,m,bt[m])}In=gt,hn=It,Fe=Z,dn=z}qt("setSize"),qo=!1}Ke>0&&
fn>0&&(p.clearRect(0,0,h.width,h.height),qt("drawClear"),R.forEach(u=>u()),qt("draw")),bt.show&&Bo&&(Jo(bt),Bo=!1),Zt&&pn&&(bn(null,!0,!1),pn=!1),Q.show&&Q.live&&
ke&&(hi(),ke=!1),a||(a=!0,o.status=1,qt("ready")),vo=!1,Yo=!1}o.redraw=(u,f)=>{Wn=f||!1,u!==!1?nn(C,N.min,N.max):Bn()};function ui(u,f){let m=T[u];if(m.from==null){
if(Ut==0){let g=m.range(o,f.min,f.max,u);f.min=g[0],f.max=g[1]}if(f.min>f.max){let g=f.min;f.min=f.max,f.max=g}if(Ut>1&&f.min!=null&&f.max!=null&&f.max-f.min<1e-16)
return;u==C&&m.distr==2&&Ut>0&&(f.min=$e(f.min,e[0]),f.max=$e(f.max,e[0]),f.min==f.max&&f.max++),q[u]=f,Yr=!0,Bn()}}o.setScale=ui;let ci,fi,Gn,jn,$s,Is,Un,Kn,Ws,
zs,vt,kt,en=!1,Kt=B.drag,Ht=Kt.x,Vt=Kt.y;Zt&&(B.x&&(ci=Pe(af,_)),B.y&&(fi=Pe(uf,_)),N.ori==0?(Gn=ci,jn=fi):(Gn=fi,jn=ci),vt=B.left,kt=B.top);let bt=o.select=Dt(
{show:!0,over:!0,left:0,width:0,top:0,height:0},t.select),Yn=bt.show?Pe(lf,bt.over?_:b):null;function Jo(u,f){if(bt.show){for(let m in u)bt[m]=u[m],m in pi&&wt(
Yn,m,u[m]);f!==!1&&qt("setSelect")}}o.setSelect=Jo;function _c(u){if(k[u].show)$t&&Oi(Mt[u],Pn);else if($t&&ge(Mt[u],Pn),Zt){let m=Fn?Se[0]:Se[u];m!=null&&Ge(m,
-10,-10,Z,z)}}function nn(u,f,m){ui(u,{min:f,max:m})}function He(u,f,m,g){f.focus!=null&&Sc(u),f.show!=null&&k.forEach((w,M)=>{M>0&&(u==M||u==null)&&(w.show=f.show,
_c(M),r==2?(nn(w.facets[0].scale,null,null),nn(w.facets[1].scale,null,null)):nn(w.scale,null,null),Bn())}),m!==!1&&qt("setSeries",u,f),g&&xo("setSeries",o,u,f)}
o.setSeries=He;function wc(u,f){Dt(D[u],f)}function yc(u,f){u.fill=tt(u.fill||null),u.dir=rt(u.dir,-1),f=f??D.length,D.splice(f,0,u)}function xc(u){u==null?D.length=
0:D.splice(u,1)}o.addBand=yc,o.setBand=wc,o.delBand=xc;function kc(u,f){k[u].alpha=f,Zt&&Se[u]!=null&&(Se[u].style.opacity=f),$t&&Mt[u]&&(Mt[u].style.opacity=f)}
let Ye,on,vn,Jn={focus:!0};function Sc(u){if(u!=vn){let f=u==null,m=Oe.alpha!=1;k.forEach((g,w)=>{if(r==1||w>0){let M=f||w==0||w==u;g._focus=f?null:M,m&&kc(w,M?
1:Oe.alpha)}}),vn=u,m&&Bn()}}$t&&zn&&Qt(Ol,lt,u=>{B._lock||(mn(u),vn!=null&&He(null,Jn,!0,Lt.setSeries))});function Ve(u,f,m){let g=T[f];m&&(u=u/st-(g.ori==1?It:
gt));let w=Z;g.ori==1&&(w=z,u=w-u),g.dir==-1&&(u=w-u);let M=g._min,E=g._max,A=u/w,L=M+(E-M)*A,$=g.distr;return $==3?oo(10,L):$==4?Tf(L,g.asinh):$==100?g.bwd(L):
L}function Mc(u,f){let m=Ve(u,C,f);return $e(m,e[0],Ft,Ot)}o.valToIdx=u=>$e(u,e[0]),o.posToIdx=Mc,o.posToVal=Ve,o.valToPos=(u,f,m)=>T[f].ori==0?i(u,T[f],m?le:Z,
m?he:0):s(u,T[f],m?Ce:z,m?xe:0),o.setCursor=(u,f,m)=>{vt=u.left,kt=u.top,bn(null,f,m)};function Fs(u,f){wt(Yn,to,bt.left=u),wt(Yn,Lo,bt.width=f)}function Os(u,f){
wt(Yn,"top",bt.top=u),wt(Yn,No,bt.height=f)}let _o=N.ori==0?Fs:Os,wo=N.ori==1?Fs:Os;function Tc(){if($t&&Q.live)for(let u=r==2?1:0;u<k.length;u++){if(u==0&&ye)continue;
let f=Q.values[u],m=0;for(let g in f)ze[u][m++].firstChild.nodeValue=f[g]}}function hi(u,f){if(u!=null&&(u.idxs?u.idxs.forEach((m,g)=>{ft[g]=m}):Cf(u.idx)||ft.fill(
u.idx),Q.idx=ft[0]),$t&&Q.live){for(let m=0;m<k.length;m++)(m>0||r==1&&!ye)&&Pc(m,ft[m]);Tc()}ke=!1,f!==!1&&qt("setLegend")}o.setLegend=hi;function Pc(u,f){let m=k[u],
g=u==0&&J==2?Le:e[u],w;ye?w=m.values(o,u,f)??Xe:(w=m.value(o,f==null?null:g[f],u,f),w=w==null?Xe:{_:w}),Q.values[u]=w}function bn(u,f,m){Ws=vt,zs=kt,[vt,kt]=B.move(
o,vt,kt),B.left=vt,B.top=kt,Zt&&(Gn&&Ge(Gn,Wt(vt),0,Z,z),jn&&Ge(jn,0,Wt(kt),Z,z));let g,w=Ft>Ot;Ye=pt,on=null;let M=N.ori==0?Z:z,E=N.ori==1?Z:z;if(vt<0||Ut==0||
w){g=B.idx=null;for(let A=0;A<k.length;A++){let L=Se[A];L!=null&&Ge(L,-10,-10,Z,z)}zn&&He(null,Jn,!0,u==null&&Lt.setSeries),Q.live&&(ft.fill(g),ke=!0)}else{let A,
L,$;r==1&&(A=N.ori==0?vt:kt,L=Ve(A,C),g=B.idx=$e(L,e[0],Ft,Ot),$=W(e[0][g],N,M,0));let I=-10,F=-10,Y=0,it=0,ot=!0,X="",K="";for(let G=r==2?1:0;G<k.length;G++){let _t=k[G],
Et=ft[G],Bt=Et==null?null:r==1?e[G][Et]:e[G][1][Et],ht=B.dataIdx(o,G,g,L),At=ht==null?null:r==1?e[G][ht]:e[G][1][ht];if(ke=ke||At!=Bt||ht!=Et,ft[G]=ht,G>0&&_t.show){
let de=ht==null?-10:ht==g?$:W(r==1?e[0][ht]:e[G][0][ht],N,M,0),Xt=At==null?-10:U(At,r==1?T[_t.scale]:T[_t.facets[1].scale],E,0);if(zn&&At!=null){let Me=N.ori==1?
vt:kt,Ne=zt(Oe.dist(o,G,ht,Xt,Me));if(Ne<Ye){let qe=Oe.bias;if(qe!=0){let pe=Ve(Me,_t.scale),Te=At>=0?1:-1,Re=pe>=0?1:-1;Re==Te&&(Re==1?qe==1?At>=pe:At<=pe:qe==
1?At<=pe:At>=pe)&&(Ye=Ne,on=G)}else Ye=Ne,on=G}}if(ke||Fn){let Me,Ne;N.ori==0?(Me=de,Ne=Xt):(Me=Xt,Ne=de);let qe,pe,Te,Re,Be,te,me=!0,_n=Yt.bbox;if(_n!=null){me=
!1;let ee=_n(o,G);Te=ee.left,Re=ee.top,qe=ee.width,pe=ee.height}else Te=Me,Re=Ne,qe=pe=Yt.size(o,G);if(te=Yt.fill(o,G),Be=Yt.stroke(o,G),Fn)G==on&&Ye<=Oe.prox&&
(I=Te,F=Re,Y=qe,it=pe,ot=me,X=te,K=Be);else{let ee=Se[G];ee!=null&&(On[G]=Te,Hn[G]=Re,Ul(ee,qe,pe,me),Gl(ee,te,Be),Ge(ee,Ee(Te),Ee(Re),Z,z))}}}}if(Fn){let G=Oe.
prox,_t=vn==null?Ye<=G:Ye>G||on!=vn;if(ke||_t){let Et=Se[0];Et!=null&&(On[0]=I,Hn[0]=F,Ul(Et,Y,it,ot),Gl(Et,X,K),Ge(Et,Ee(I),Ee(F),Z,z))}}}if(bt.show&&en)if(u!=
null){let[A,L]=Lt.scales,[$,I]=Lt.match,[F,Y]=u.cursor.sync.scales,it=u.cursor.drag;if(Ht=it._x,Vt=it._y,Ht||Vt){let{left:ot,top:X,width:K,height:G}=u.select,_t=u.
scales[F].ori,Et=u.posToVal,Bt,ht,At,de,Xt,Me=A!=null&&$(A,F),Ne=L!=null&&I(L,Y);Me&&Ht?(_t==0?(Bt=ot,ht=K):(Bt=X,ht=G),At=T[A],de=W(Et(Bt,F),At,M,0),Xt=W(Et(Bt+
ht,F),At,M,0),_o(Ie(de,Xt),zt(Xt-de))):_o(0,M),Ne&&Vt?(_t==1?(Bt=ot,ht=K):(Bt=X,ht=G),At=T[L],de=U(Et(Bt,Y),At,E,0),Xt=U(Et(Bt+ht,Y),At,E,0),wo(Ie(de,Xt),zt(Xt-
de))):wo(0,E)}else mi()}else{let A=zt(Ws-$s),L=zt(zs-Is);if(N.ori==1){let Y=A;A=L,L=Y}Ht=Kt.x&&A>=Kt.dist,Vt=Kt.y&&L>=Kt.dist;let $=Kt.uni;$!=null?Ht&&Vt&&(Ht=A>=
$,Vt=L>=$,!Ht&&!Vt&&(L>A?Vt=!0:Ht=!0)):Kt.x&&Kt.y&&(Ht||Vt)&&(Ht=Vt=!0);let I,F;Ht&&(N.ori==0?(I=Un,F=vt):(I=Kn,F=kt),_o(Ie(I,F),zt(F-I)),Vt||wo(0,E)),Vt&&(N.ori==
1?(I=Un,F=vt):(I=Kn,F=kt),wo(Ie(I,F),zt(F-I)),Ht||_o(0,M)),!Ht&&!Vt&&(_o(0,0),wo(0,0))}if(Kt._x=Ht,Kt._y=Vt,u==null){if(m){if(Zs!=null){let[A,L]=Lt.scales;Lt.values[0]=
A!=null?Ve(N.ori==0?vt:kt,A):null,Lt.values[1]=L!=null?Ve(N.ori==1?vt:kt,L):null}xo(Ni,o,vt,kt,Z,z,g)}if(zn){let A=m&&Lt.setSeries,L=Oe.prox;vn==null?Ye<=L&&He(
on,Jn,!0,A):Ye>L?He(null,Jn,!0,A):on!=vn&&He(on,Jn,!0,A)}}ke&&(Q.idx=g,hi()),f!==!1&&qt("setCursor")}let rn=null;Object.defineProperty(o,"rect",{get(){return rn==
null&&yo(!1),rn}});function yo(u=!1){u?rn=null:(rn=_.getBoundingClientRect(),qt("syncRect",rn))}function Hs(u,f,m,g,w,M,E){B._lock||en&&u!=null&&u.movementX==0&&
u.movementY==0||(di(u,f,m,g,w,M,E,!1,u!=null),u!=null?bn(null,!0,!0):bn(f,!0,!1))}function di(u,f,m,g,w,M,E,A,L){if(rn==null&&yo(!1),mn(u),u!=null)m=u.clientX-rn.
left,g=u.clientY-rn.top;else{if(m<0||g<0){vt=-10,kt=-10;return}let[$,I]=Lt.scales,F=f.cursor.sync,[Y,it]=F.values,[ot,X]=F.scales,[K,G]=Lt.match,_t=f.axes[0].side%
2==1,Et=N.ori==0?Z:z,Bt=N.ori==1?Z:z,ht=_t?M:w,At=_t?w:M,de=_t?g:m,Xt=_t?m:g;if(ot!=null?m=K($,ot)?l(Y,T[$],Et,0):-10:m=Et*(de/ht),X!=null?g=G(I,X)?l(it,T[I],Bt,
0):-10:g=Bt*(Xt/At),N.ori==1){let Me=m;m=g,g=Me}}L&&(f==null||f.cursor.event.type==Ni)&&((m<=1||m>=Z-1)&&(m=Mn(m,Z)),(g<=1||g>=z-1)&&(g=Mn(g,z))),A?($s=m,Is=g,[
Un,Kn]=B.move(o,m,g)):(vt=m,kt=g)}let pi={width:0,height:0,left:0,top:0};function mi(){Jo(pi,!1)}let Vs,qs,Bs,Gs;function js(u,f,m,g,w,M,E){en=!0,Ht=Vt=Kt._x=Kt.
_y=!1,di(u,f,m,g,w,M,E,!0,!1),u!=null&&(Qt(Ri,zi,Us,!1),xo(zl,o,Un,Kn,Z,z,null));let{left:A,top:L,width:$,height:I}=bt;Vs=A,qs=L,Bs=$,Gs=I}function Us(u,f,m,g,w,M,E){
en=Kt._x=Kt._y=!1,di(u,f,m,g,w,M,E,!1,!0);let{left:A,top:L,width:$,height:I}=bt,F=$>0||I>0,Y=Vs!=A||qs!=L||Bs!=$||Gs!=I;if(F&&Y&&Jo(bt),Kt.setScale&&F&&Y){let it=A,
ot=$,X=L,K=I;if(N.ori==1&&(it=L,ot=I,X=A,K=$),Ht&&nn(C,Ve(it,C),Ve(it+ot,C)),Vt)for(let G in T){let _t=T[G];G!=C&&_t.from==null&&_t.min!=pt&&nn(G,Ve(X+K,G),Ve(X,
G))}mi()}else B.lock&&(B._lock=!B._lock,bn(f,!0,u!=null));u!=null&&($n(Ri,zi),xo(Ri,o,vt,kt,Z,z,null))}function Ec(u,f,m,g,w,M,E){if(B._lock)return;mn(u);let A=en;
if(en){let L=!0,$=!0,I=10,F,Y;N.ori==0?(F=Ht,Y=Vt):(F=Vt,Y=Ht),F&&Y&&(L=vt<=I||vt>=Z-I,$=kt<=I||kt>=z-I),F&&L&&(vt=vt<Un?0:Z),Y&&$&&(kt=kt<Kn?0:z),bn(null,!0,!0),
en=!1}vt=-10,kt=-10,ft.fill(null),bn(null,!0,!0),A&&(en=A)}function Ks(u,f,m,g,w,M,E){B._lock||(mn(u),Zr(),mi(),u!=null&&xo(Hl,o,vt,kt,Z,z,null))}function Ys(){
P.forEach(jh),Jr(o.width,o.height,!0)}En(Pr,no,Ys);let Zn={};Zn.mousedown=js,Zn.mousemove=Hs,Zn.mouseup=Us,Zn.dblclick=Ks,Zn.setSeries=(u,f,m,g)=>{let w=Lt.match[2];
m=w(o,f,m),m!=-1&&He(m,g,!0,!1)},Zt&&(Qt(zl,_,js),Qt(Ni,_,Hs),Qt(Fl,_,u=>{mn(u),yo(!1)}),Qt(Ol,_,Ec),Qt(Hl,_,Ks),ji.add(o),o.syncRect=yo);let Zo=o.hooks=t.hooks||
{};function qt(u,f,m){ai?bo.push([u,f,m]):u in Zo&&Zo[u].forEach(g=>{g.call(null,o,f,m)})}(t.plugins||[]).forEach(u=>{for(let f in u.hooks)Zo[f]=(Zo[f]||[]).concat(
u.hooks[f])});let Js=(u,f,m)=>m,Lt=Dt({key:null,setSeries:!1,filters:{pub:Ql,sub:Ql},scales:[C,k[1]?k[1].scale:null],match:[Xl,Xl,Js],values:[null,null]},B.sync);
Lt.match.length==2&&Lt.match.push(Js),B.sync=Lt;let Zs=Lt.key,gi=Ya(Zs);function xo(u,f,m,g,w,M,E){Lt.filters.pub(u,f,m,g,w,M,E)&&gi.pub(u,f,m,g,w,M,E)}gi.sub(o);
function Ac(u,f,m,g,w,M,E){Lt.filters.sub(u,f,m,g,w,M,E)&&Zn[u](null,f,m,g,w,M,E)}o.pub=Ac;function Cc(){gi.unsub(o),ji.delete(o),cn.clear(),Hi(Pr,no,Ys),c.remove(),
lt?.remove(),qt("destroy")}o.destroy=Cc;function vi(){qt("init",t,e),Ps(e||t.data,!1),q[C]?ui(C,q[C]):Zr(),Bo=bt.show&&(bt.width>0||bt.height>0),pn=ke=!0,Jr(t.width,
t.height)}return k.forEach(Ms),P.forEach(ac),n?n instanceof HTMLElement?(n.appendChild(c),vi()):n(o,vi):vi(),o}jt.assign=Dt;jt.fmtNum=Xi;jt.rangeNum=Er;jt.rangeLog=
Lr;jt.rangeAsinh=Zi;jt.orient=Cn;jt.pxRatio=st;jt.join=Wf;jt.fmtDate=es,jt.tzDate=Kf;jt.sync=Ya;{jt.addGap=Ch,jt.clipGaps=Dr;let t=jt.paths={points:eu};t.linear=
ou,t.stepped=Rh,t.bars=Dh,t.spline=Ih}function Wo(t,e,n){let o=(e-t)/Math.max(n,1),r=10**Math.floor(Math.log10(o)),i=([1,2,5].find(l=>l*r>=o)??10)*r,s=[];for(let l=Math.ceil(t/i);l*i<=e;++l)s.push(l*
i);return{at:s,grain:i}}function au(t,e){return e.curves.map(n=>n.node===null?"all":`node ${t.nodes[n.node]?.id}`)}function uu(t,e){let n=e.times.map((o,r)=>[o/1e9,...e.curves.map(i=>i.
values[r]??"")].join(","));return[["seconds",...au(t,e)].join(","),...n,""].join(`
`)}var lu=["#0072b2","#d55e00","#009e73","#cc79a7","#e69f00","#56b4e9","#000000"],Ln={width:720,height:360},je={left:64,right:16,top:16,bottom:44};function cu(t,e,n,o){
let r=P=>o?Math.log10(P):P,i=e.curves.flatMap(P=>P.values).filter(P=>P!==null&&(!o||P>0)).map(r),s=i.reduce((P,T)=>Math.min(P,T),Number.POSITIVE_INFINITY),l=i.reduce(
(P,T)=>Math.max(P,T),Number.NEGATIVE_INFINITY),a=l-s||1,c=Math.max(t.end,1),h=Ln.width-je.left-je.right,p=Ln.height-je.top-je.bottom,d=P=>(je.left+P/c*h).toFixed(
1),b=P=>(je.top+(1-(P-s)/a)*p).toFixed(1),_=Ln.height-je.bottom,y=[],x=Wo(s,l,5);for(let P of x.at)y.push(`<path d="M${je.left} ${b(P)}h${h}" stroke="#ddd"/>`,`\
<text x="${je.left-8}" y="${b(P)}" text-anchor="end" dominant-baseline="middle">${Gt(Number(o?(10**P).toPrecision(3):P.toPrecision(6)))}</text>`);let S=Wo(0,c,6);
for(let P of S.at)y.push(`<text x="${d(P)}" y="${_+18}" text-anchor="middle">${dt(P,S.grain)}</text>`);e.curves.forEach(({values:P},T)=>{let D=e.times.map((C,V)=>[
C,P[V]]).filter(([,C])=>C!=null&&(!o||C>0)).map(([C,V])=>`${d(C)} ${b(r(V))}`);D.length>0&&y.push(`<path d="M${D.join("L")}" fill="none" stroke="${lu[T%lu.length]}\
" stroke-width="1.5"><title>${au(t,e)[T]}</title></path>`)});let k=P=>P.replaceAll("&","&amp;").replaceAll("<","&lt;");return y.push(`<path d="M${je.left} ${_}h${h}\
" stroke="#333"/>`,`<text x="${Ln.width/2}" y="${Ln.height-6}" text-anchor="middle">${k(Rt(n))}, ${k(t.name)}</text>`),`<svg xmlns="http://www.w3.org/2000/svg" \
viewBox="0 0 ${Ln.width} ${Ln.height}" font-family="sans-serif" font-size="12">
<rect width="100%" height="100%" fill="#fff"/>
${y.join(`
`)}
</svg>
`}function as(t){let e=null;return t.map(n=>n===null?null:(e=e===null?n:.9*e+.1*n,e))}function us(t,e,n){let o=document.createElement("a");o.href=URL.createObjectURL(
new Blob([t],{type:e})),o.download=n,o.click(),setTimeout(()=>URL.revokeObjectURL(o.href),1e3)}var zr=class{constructor(e){this.store=e;this.#t=new ue("moment",(n,o)=>{let{playing:r,event:i,time:s}=this.store.state,l="time"in o;this.store.set({moment:n}),
l&&(r||s===o.time)?this.store.set({event:n.event??this.start}):!l&&i!==(n.event??this.start)&&this.look()},this.fail),e.listen(n=>{n.has("colour")&&this.look()})}#t;#n=!1;#e=Promise.
resolve();get start(){return this.store.state.run.first-1}fail=e=>{this.store.set({problem:e instanceof Error?e.message:String(e),playing:!1})};look(){let{recording:e,
event:n,colour:o}=this.store.state;this.#t.ask({recording:e,event:n>=this.store.state.run.first?n:-1,metric:o})}scrub(e){let{recording:n,run:o,colour:r}=this.store.
state,i=Math.round(Math.min(Math.max(e,0),o.end));this.store.set({time:i,following:!1}),this.#t.ask({recording:n,time:i,metric:r})}follow(e){let{recording:n,colour:o}=this.
store.state;this.store.set({time:e}),this.#t.ask({recording:n,time:Math.floor(e),metric:o})}async visit(e){await this.command(e<=this.start?"goto start":`goto ${e}`)}command(e){
let n=this.#e.then(()=>this.#r(e));return this.#e=n.then(()=>{},()=>{}),n}async#r(e){let{recording:n,event:o,run:r}=this.store.state;this.#n=!0;try{let i=await ct(
"command",{recording:n,event:o,line:e}),s=i.answer.event;return(i.position!==o||s?.sequence===o)&&this.#i(i,r),i}finally{this.#n=!1}}async go(e){if(!this.#n)try{
let n=await this.command(e);n.answer.note?this.store.set({problem:n.answer.note}):this.store.set({problem:""})}catch(n){this.fail(n)}}#i(e,n){let o=e.answer.event?.
time??0;this.store.set({event:e.position,time:o,playing:!1,following:!1}),this.show(e.position<n.first?0:o),this.look()}show(e){let[n,o]=this.store.state.window;
if(e>=n&&e<=o)return;let r=o-n;this.window([e-r/4,e+r*3/4])}window([e,n]){let{end:o}=this.store.state.run,r=o/50,i=Math.min(Math.max(n-e,1e3),o+2*r),s=Math.min(
Math.max(e,-r),o+r-i);this.store.set({window:[Math.floor(s),Math.ceil(s+i)]})}zoom(e,n=this.store.state.time){let[o,r]=this.store.state.window;this.window([n-(n-
o)*e,n+(r-n)*e])}async why(e=this.store.state.event){let{recording:n,run:o}=this.store.state;if(e===null||e<o.first)return this.store.set({chain:[]});try{let r=await ct(
"command",{recording:n,event:e,line:`why ${e} 200`}),i=r.answer.chain.map(s=>s.sequence);this.store.set({chain:i}),un.set(e,r.answer.chain)}catch(r){this.fail(r)}}},
un=new Map;var oe=76,We=22,Uh=400;function fu(t,e,n){let o=St(),{run:r,window:i}=n,[s,l]=i;t.font=`11px ${o.font}`,t.textBaseline="middle",t.textAlign="center";let{at:a,grain:c}=Wo(
s,l,e.width/110);for(let h of a){if(h<0||h>r.end)continue;let p=e.x(h);t.strokeStyle=o.line,t.lineWidth=1,t.beginPath(),t.moveTo(p,We-4),t.lineTo(p,e.height),t.
stroke(),!(p<oe+22||p>e.width-22)&&(t.fillStyle=o.quiet,t.fillText(dt(h,c),p,We/2))}}function hu(t,e,n){let o=St(),{node:r,run:i}=n;t.textAlign="right",t.textBaseline=
"middle";for(let s=e.first;s<i.nodes.length&&e.middle(s)<e.height+10;++s){t.font=`${s===r?600:400} 12px ${o.font}`,t.fillStyle=s===r?o.accent:o.quiet;let l=i.nodes[s];
t.fillText(`${l?.role==="parameter_server"?"server":"node"} ${l?.id}`,oe-10,e.middle(s))}}function du(t,e,n){let o=St(),r=[o.idle,o.computing,o.waiting,o.down],
i=Math.max(6,e.lane-6),{from:s,to:l,lanes:a}=n;for(let{node:c,stretches:h,shades:p}of a){let d=e.middle(c)-i/2;for(let[_,y,x]of h??[]){let S=e.x(_);t.fillStyle=
r[x]??"";let k=x===0||x===2,P=Math.max(e.x(y)-S-(x===1?1:0),.75);t.fillRect(S,k?d+i*.35:d,P,k?i*.3:i)}if(!p)continue;let b=(l-s)/p.length;for(let _=0;_<p.length;++_){
let y=p[_],x=e.x(s+_*b),S=e.x(s+(_+1)*b)-x+.5,k=y==="-"||y==="!"?0:(y.charCodeAt(0)-65)/25;if(y==="-"){t.fillStyle=o.idle,t.fillRect(x,d+i*.35,S,i*.3);continue}
t.fillStyle=y==="!"?o.down:o.waiting,t.fillRect(x,d,S,i),t.fillStyle=o.computing,t.fillRect(x,d+i*(1-k),S,i*k)}}}function pu(t,e,n,o){let{whole:r,messages:i,events:s}=n,
{arrows:l,node:a,run:c}=o,{kinds:h,ink:p}=St(),d=l&&i<=Uh;for(let[,b,_,y,x,S]of s){let k=e.x(S);d&&_>=0&&(t.globalAlpha=a===null||a===_||a===y?.55:.12,t.strokeStyle=
h[kn(c,b)]??"",t.lineWidth=1,t.beginPath(),t.moveTo(e.x(x),e.middle(_)),t.lineTo(k,e.middle(y)),t.stroke()),r&&(t.globalAlpha=.8,t.fillStyle=_>=0?h[kn(c,b)]??"":
p,t.beginPath(),t.arc(k,e.middle(y),_>=0?2.5:1.5,0,2*Math.PI),t.fill())}t.globalAlpha=1}function mu(t,e,n){let{chain:o,run:r}=n,i=o.at(-1);if(i===void 0)return;
let s=new Map(r.nodes.map((h,p)=>[h.id,p])),l=h=>[e.x(h.time),e.middle(s.get(h.destination)??0)],{accent:a,paper:c}=St();t.strokeStyle=a,t.lineWidth=2.5,t.lineJoin=
"round",t.beginPath();for(let h of un.get(i)??[])t.lineTo(...l(h));t.stroke(),t.lineWidth=1;for(let h of(un.get(i)??[]).slice(-60))t.beginPath(),t.arc(...l(h),4,
0,2*Math.PI),t.fillStyle=a,t.fill(),t.strokeStyle=c,t.stroke()}var Kh=8,Yh=6,Fr=class{constructor(e,n,o){this.place=e;this.store=n;this.walk=o;this.#s.className="part",this.#l.className="head",this.#f.className="hover",this.#i=
new ue("curves",r=>{this.#e=r,this.#h()},r=>{this.#e=null,this.#h(),o.fail(r)}),new ResizeObserver(()=>this.#h()).observe(e),Po(()=>this.#h()),n.listen(r=>{r.has(
"run")||r.has("metric")?this.#a():r.has("grown")&&this.#d(),r.has("node")&&this.#h()}),n.redraw(["time","window","hover","run"],()=>this.#m()),this.#a()}#t=null;#n="";#e=null;#r=[];#i;#s=document.
createElement("div");#l=document.createElement("div");#f=document.createElement("div");#u={log:!1,smooth:!1};set look(e){this.#u=e,this.#h()}get#c(){let e={low:[],
middle:[],high:[]};return this.#e??{times:[],curves:[],spread:e}}csv(){return uu(this.store.state.run,this.#c)}svg(){let{run:e,metric:n}=this.store.state,{log:o,
smooth:r}=this.#u,i=this.#c,s=i.curves.map(l=>r?{...l,values:as(l.values)}:l);return cu(e,{...i,curves:s},n,o)}get#o(){let{run:e,metric:n}=this.store.state;return{
metric:n,from:0,to:Math.max(e.end,1),columns:700}}#d(){let{recording:e,metric:n}=this.store.state;n&&this.#i.ask({recording:e,...this.#o})}#a(){this.#d(),this.store.
state.metric&&this.#b(this.#o)}async#b(e){let{recording:n,recordings:o,metric:r}=this.store.state;this.#r=[];for(let i=0;i<Math.min(o.length,Yh);++i){if(i===n)continue;
let s=await ct("curves",{recording:i,...e}).catch(()=>null),{state:l}=this.store;if(l.recording!==n||l.metric!==r)return;s&&s.times.length>0&&this.#r.push(s)}this.#r.
length>0&&this.#h()}#g(){let{curves:e,spread:n}=this.#e,{node:o,run:r}=this.store.state,i=St(),s=(h,p,d,b)=>[this.#u.smooth?as(b):b,{label:h,stroke:p,width:d,spanGaps:!0,
points:{show:b.filter(_=>_!==null).length<25,size:5}}],l=e.filter(h=>o!==null&&h.node===o),a=[],c=[];if(e.length>Kh){for(let[h,p]of[["highest",n.high],["lowest",
n.low]])a.push([p,{label:h,stroke:i.line,width:1,spanGaps:!0,points:{show:!1}}]);c.push({series:[1,2],fill:i.line}),a.push(s("median",i.quiet,1.5,n.middle))}else
for(let h of e.filter(p=>!l.includes(p)))a.push(s(h.node===null?"all":`node ${r.nodes[h.node]?.id}`,l.length?i.faint:i.computing,1.25,h.values));for(let h of l)
a.push(s(`node ${r.nodes[h.node]?.id}`,i.accent,2,h.values));return{data:a.map(h=>h[0]),series:a.map(h=>h[1]),bands:c}}#v(){this.#t?.destroy(),this.#t=null}#h(){
if(!this.#e||this.#e.times.length===0||this.place.clientWidth===0)return this.place.dataset.empty=this.store.state.metric?"Nothing was recorded of this.":"",this.#v();
delete this.place.dataset.empty;let e=St(),{data:n,series:o,bands:r}=this.#g(),i=[this.#e.times,...n],s=this.#r.map(({times:d,spread:b})=>[d,b.middle]);for(let d of s)
o.push({stroke:e.quiet,width:1.25,dash:[5,4],spanGaps:!0,points:{show:!1}});let l=s.length>0?jt.join([i,...s]):i,{clientWidth:a,clientHeight:c}=this.place,h=JSON.
stringify([a,c,e,this.#u,o]);if(this.#t&&h===this.#n)return this.#t.setData(l),this.#m();this.#n=h,this.#v();let p={stroke:e.quiet,font:`11px ${e.font}`,grid:{stroke:e.
line,width:1},ticks:{show:!1}};this.#t=new jt({width:a,height:c,padding:[8,0,0,0],legend:{show:!1},cursor:{y:!1,x:!1,points:{show:!1},drag:{setScale:!1,x:!0,y:!1}},
scales:{x:{time:!1,range:()=>[0,this.store.state.run.end]},y:{distr:this.#u.log?3:1}},axes:[{...p,size:20,gap:2,grid:{show:!1},values:(d,b,_,y,x)=>b.map(S=>S>.97*
this.store.state.run.end?"":dt(S,x))},{...p,size:oe,gap:10,space:24,values:(d,b)=>b.map(_=>_===null?"":Gt(_))}],series:[{},...o],bands:r,hooks:{ready:[()=>this.#m()],
setSelect:[d=>this.#_(d)],setCursor:[d=>this.#p(d)]}},l,this.place),this.#t.over.append(this.#s,this.#f,this.#l),this.#t.over.addEventListener("click",d=>{let b=this.#t?.
posToVal(d.offsetX,"x");b===void 0||d.target!==this.#t?.over||(this.store.set({playing:!1}),this.walk.scrub(b),this.walk.show(b))}),this.#m()}#_(e){let{left:n,width:o}=e.
select;o<4||(this.walk.window([e.posToVal(n,"x"),e.posToVal(n+o,"x")]),e.setSelect({left:0,width:0,top:0,height:0},!1))}#p(e){let n=e.cursor.left??-1;(n>=0||e.over.
matches(":hover"))&&this.store.set({hover:n<0?null:e.posToVal(n,"x")})}#m(){if(!this.#t)return;let{time:e,window:n,hover:o,run:r}=this.store.state,i=this.#t.over.
clientWidth,s=l=>Math.min(Math.max(l,0),r.end)/r.end*i;this.#s.style.left=`${s(n[0])}px`,this.#s.style.width=`${Math.max(2,s(n[1])-s(n[0]))}px`,this.#l.style.left=
`${s(e)}px`,this.#f.style.left=`${s(o??0)}px`,this.#f.hidden=o===null}};function Jh({store:t,walk:e}){let{recording:n,recordings:o,run:r}=Pt(t,"run","recordings"),[i,s]=Tt(null),l=n===0?1:0,a=r.state===2;ce(()=>{let p=!0;return s(null),
o.length>1&&a&&ct("apart",{recording:n,other:l}).then(d=>p&&s(d)).catch(()=>{}),()=>{p=!1}},[n,o.length,a,r]);let c=r.first+2*r.nodes.length;if(!i||i.event!==null&&
i.event<c)return null;let h=Sn(o,l);return i.event===null?v("span",{children:["the same as ",h]}):v("button",{type:"button",class:"plain",title:`The same as ${h}\
 until then`,onClick:()=>void e.go(`goto ${i.event}`),children:["parts from ",h," at ",dt(i.time)]})}function gu({store:t,walk:e,curve:n}){let{run:o,metric:r,recordings:i,
recording:s}=Pt(t,"run","grown","metric","recordings"),[{log:l,smooth:a},c]=Tt({log:!1,smooth:!1}),h=i.map((b,_)=>Sn(i,_)).filter((b,_)=>_!==s),p=b=>{let _={log:l,
smooth:a,[b]:b==="log"?!l:!a};c(_),n().look=_},d=`${o.name}-${r}`;return v(Jt,{children:[v(Jh,{store:t,walk:e}),h.length>0&&v("span",{title:h.join(", "),children:[
"dashed: ",h.join(", ")]}),v("select",{"aria-label":"Curve",value:r,onChange:b=>t.set({metric:b.currentTarget.value}),children:o.metrics.map(b=>v("option",{value:b,
children:Rt(b)}))}),v("button",{type:"button",class:"plain","aria-pressed":l,onClick:()=>p("log"),children:"log"}),v("button",{type:"button",class:"plain","aria\
-pressed":a,onClick:()=>p("smooth"),children:"smooth"}),v("button",{type:"button",class:"plain",title:"Save the curves as a table",onClick:()=>us(n().csv(),"tex\
t/csv",`${d}.csv`),children:"CSV"}),v("button",{type:"button",class:"plain",title:"Save the curves as a picture",onClick:()=>us(n().svg(),"image/svg+xml",`${d}.\
svg`),children:"SVG"})]})}function vu({store:t,walk:e}){let{recording:n,event:o,run:r,playing:i,chain:s,can:l,pinned:a}=Pt(t,"recording","event","run","playing","chain","grown","pinned"),
{told:c,problem:h}=Mo(n,o,i||r.events===0?"":"where");if(r.events===0)return v("section",{children:v("p",{class:"quiet",children:r.state===2?`This recording hol\
ds no events, only curves: its level is \u201C${r.level}\u201D.`:"The run has just begun, or its events come when it has ended."})});if(i)return v(Zh,{store:t});
let p=c?.answer.event;if(o<r.first||c&&!p)return v("section",{children:[v("h2",{children:"Start"}),v("p",{class:"quiet",children:["Nothing has happened yet. ",v(
"kbd",{children:"space"})," plays, ",v("kbd",{children:"\u2192"})," goes to the first event."]})]});if(h)return v("p",{class:"problem",children:h});if(!p)return null;
let d=c?.answer.notes??[],b=s.at(-1)===o,_=a?.recording===n&&a.event===o;return v("section",{"aria-live":"polite",children:[v("h2",{children:["Node ",p.destination,
" ",xr(p)]}),v("p",{class:"quiet",children:["event ",p.sequence," of ",r.events," \xB7 ",dt(p.time)]}),v(Qh,{event:p}),d.map(y=>v("p",{class:"note",children:y.text})),
v("button",{type:"button",class:b?"on":"","aria-pressed":b,onClick:()=>void e.why(b?null:o),children:["Why? ",v("kbd",{children:"w"})]})," ",l.fork&&v("button",
{type:"button",onClick:()=>t.set({forking:!0}),children:["What if? ",v("kbd",{children:"f"})]})," ",v("button",{type:"button","aria-pressed":_,title:"Compare ot\
her moments with this one (p)",onClick:()=>hs(t),children:"Pin"}),s.length>0&&v(Xh,{store:t,walk:e})]})}function hs(t){let{pinned:e,recording:n,event:o}=t.state,
r=e?.recording===n&&e.event===o;t.set({pinned:r?null:{recording:n,event:o}})}function Zh({store:t}){let{moment:e,run:n}=Pt(t,"moment"),o=r=>e?.nodes.filter(i=>i[0]===
r).length??0;return v("section",{children:[v("h2",{children:dt(e?.time??0,n.pace/10)}),v("p",{class:"quiet",children:["event ",e?.event??0," of ",n.events]}),v(
"dl",{children:[v("dt",{children:"computing"}),v("dd",{children:o(1)}),v("dt",{children:"waiting"}),v("dd",{children:o(2)}),v("dt",{children:"idle"}),v("dd",{children:o(
0)}),v("dt",{children:"down"}),v("dd",{children:o(3)})]})]})}function Qh({event:t}){let e=t.source>=0&&t.source!==t.destination,n=[["on its way",e&&t.sent!==null?
dt(t.time-t.sent):null],["took",!e&&t.kind==="gradient_ready"&&t.sent!==null?dt(t.time-t.sent):null],["size",e&&t.bytes>0?yr(t.bytes):null],["staleness",t.staleness===
null?null:String(t.staleness)],["loss",t.loss===null?null:Gt(t.loss)],["gradient norm",t.norm===null?null:Gt(t.norm)],["node\u2019s step",String(t.node_step)]];
return v("dl",{children:n.map(([o,r])=>r!==null&&[v("dt",{children:o}),v("dd",{children:r})])})}var fs=30;function Xh({store:t,walk:e}){let{chain:n,event:o}=t.state,
r=n.at(-1),i=un.get(r)??[];return v("ol",{class:"chain","aria-label":"causes, latest first",children:[i.slice(-fs).reverse().map(s=>v("li",{children:v("button",
{type:"button",class:"row","aria-current":s.sequence===o,onClick:()=>void e.go(`goto ${s.sequence}`),children:[v("span",{class:"time",children:dt(s.time)}),v("s\
pan",{children:[s.source>=0&&s.source!==s.destination?`${s.source} \u2192 ${s.destination}`:s.destination," ",Rt(s.kind)]})]})})),i.length>fs&&v("li",{class:"qu\
iet",children:["and ",i.length-fs," before these"]})]})}function Or({label:t,close:e,children:n}){return v("div",{class:"veil",onClick:e,children:v("div",{role:"dialog","aria-modal":"true","aria-label":t,onClick:o=>o.
stopPropagation(),onKeyDown:o=>{o.key==="Escape"&&(o.stopPropagation(),e())},children:n})})}function td({run:t,node:e,time:n}){let o=l=>t.nodes[l??0]?.id??0,r=o(e??0),i=t.edges.find(([l])=>l===(e??0)),s=Math.ceil(n/1e6)+1;return[{name:"every fifth mess\
age is lost",setting:"link.drop=0.2"},{name:"all messages take 20 ms",setting:'link.latency="20ms"'},...i?[{name:"one link takes 50 ms",setting:`edge=[{from=${o(
i[0])}, to=${o(i[1])}, latency="50ms"}]`}]:[],{name:`node ${r} is four times slower`,setting:`node=[{id=${r}, factor=4}]`},{name:`node ${r} dies`,setting:`fault\
=[{node=${r}, at="${s}ms"}]`},{name:"another learning rate",setting:"optimizer.lr=0.01"}]}function bu({store:t,open:e}){let{forking:n}=Pt(t,"forking"),[o,r]=Tt(
""),[i,s]=Tt(""),[l,a]=Tt(!1);if(!n)return null;let{recording:c,event:h,time:p}=t.state,d=()=>t.set({forking:!1}),b=async()=>{let _=o.split(`
`).map(y=>y.trim()).filter(Boolean);a(!0),s("");try{let x=await ct("fork",{recording:c,event:h,settings:_});d(),await e(x.recording,h)}catch(y){s(y.message)}a(!1)};
return v(Or,{label:"Fork",close:d,children:[v("h2",{children:"What if?"}),v("p",{children:["A new run goes on from event ",h,", at ",dt(p),", with these setting\
s of its scenario:"]}),v("textarea",{"aria-label":"Settings, one a line",rows:4,autofocus:!0,spellcheck:!1,placeholder:"link.drop=0.2",value:o,onInput:_=>r(_.currentTarget.
value)}),v("p",{class:"ideas",children:td(t.state).map(({name:_,setting:y})=>v("button",{type:"button",class:"link",title:y,onClick:()=>r(o?`${o}
${y}`:y),children:_}))}),i&&v("p",{class:"problem",children:i}),v("button",{type:"button",class:"play",disabled:l||!o.trim(),onClick:()=>void b(),children:l?"Go\
ing there\u2026":"Run"})," ",v("button",{type:"button",onClick:d,children:"Cancel"})]})}function ed(t){let e=+this._x.call(null,t),n=+this._y.call(null,t);return wu(this.cover(e,n),e,n,t)}function wu(t,e,n,o){if(isNaN(e)||isNaN(n))return t;var r,i=t.
_root,s={data:o},l=t._x0,a=t._y0,c=t._x1,h=t._y1,p,d,b,_,y,x,S,k;if(!i)return t._root=s,t;for(;i.length;)if((y=e>=(p=(l+c)/2))?l=p:c=p,(x=n>=(d=(a+h)/2))?a=d:h=
d,r=i,!(i=i[S=x<<1|y]))return r[S]=s,t;if(b=+t._x.call(null,i.data),_=+t._y.call(null,i.data),e===b&&n===_)return s.next=i,r?r[S]=s:t._root=s,t;do r=r?r[S]=new Array(
4):t._root=new Array(4),(y=e>=(p=(l+c)/2))?l=p:c=p,(x=n>=(d=(a+h)/2))?a=d:h=d;while((S=x<<1|y)===(k=(_>=d)<<1|b>=p));return r[k]=i,r[S]=s,t}function nd(t){Array.
isArray(t)||(t=Array.from(t));let e=t.length,n=new Float64Array(e),o=new Float64Array(e),r=1/0,i=r,s=-r,l=s;for(let a=0,c,h,p;a<e;++a){if(isNaN(h=+this._x.call(
null,c=t[a]))||isNaN(p=+this._y.call(null,c))){n[a]=NaN;continue}n[a]=h,o[a]=p,h<r&&(r=h),h>s&&(s=h),p<i&&(i=p),p>l&&(l=p)}if(r>s||i>l)return this;this.cover(r,
i).cover(s,l);for(let a=0;a<e;++a)wu(this,n[a],o[a],t[a]);return this}function od(t,e){if(isNaN(t=+t)||isNaN(e=+e))return this;var n=this._x0,o=this._y0,r=this.
_x1,i=this._y1;if(isNaN(n))r=(n=Math.floor(t))+1,i=(o=Math.floor(e))+1;else{for(var s=r-n||1,l=this._root,a,c;n>t||t>=r||o>e||e>=i;)switch(c=(e<o)<<1|t<n,a=new Array(
4),a[c]=l,l=a,s*=2,c){case 0:r=n+s,i=o+s;break;case 1:n=r-s,i=o+s;break;case 2:r=n+s,o=i-s;break;case 3:n=r-s,o=i-s;break}this._root&&this._root.length&&(this._root=
l)}return this._x0=n,this._y0=o,this._x1=r,this._y1=i,this}function rd(){var t=[];return this.visit(function(e){if(!e.length)do t.push(e.data);while(e=e.next)}),
t}function id(t){return arguments.length?this.cover(+t[0][0],+t[0][1]).cover(+t[1][0],+t[1][1]):isNaN(this._x0)?void 0:[[this._x0,this._y0],[this._x1,this._y1]]}
function re(t,e,n,o,r){this.node=t,this.x0=e,this.y0=n,this.x1=o,this.y1=r}function sd(t,e,n){var o,r=this._x0,i=this._y0,s,l,a,c,h=this._x1,p=this._y1,d=[],b=this.
_root,_,y;for(b&&d.push(new re(b,r,i,h,p)),n==null?n=1/0:(r=t-n,i=e-n,h=t+n,p=e+n,n*=n);_=d.pop();)if(!(!(b=_.node)||(s=_.x0)>h||(l=_.y0)>p||(a=_.x1)<r||(c=_.y1)<
i))if(b.length){var x=(s+a)/2,S=(l+c)/2;d.push(new re(b[3],x,S,a,c),new re(b[2],s,S,x,c),new re(b[1],x,l,a,S),new re(b[0],s,l,x,S)),(y=(e>=S)<<1|t>=x)&&(_=d[d.length-
1],d[d.length-1]=d[d.length-1-y],d[d.length-1-y]=_)}else{var k=t-+this._x.call(null,b.data),P=e-+this._y.call(null,b.data),T=k*k+P*P;if(T<n){var D=Math.sqrt(n=T);
r=t-D,i=e-D,h=t+D,p=e+D,o=b.data}}return o}function ld(t){if(isNaN(h=+this._x.call(null,t))||isNaN(p=+this._y.call(null,t)))return this;var e,n=this._root,o,r,i,
s=this._x0,l=this._y0,a=this._x1,c=this._y1,h,p,d,b,_,y,x,S;if(!n)return this;if(n.length)for(;;){if((_=h>=(d=(s+a)/2))?s=d:a=d,(y=p>=(b=(l+c)/2))?l=b:c=b,e=n,!(n=
n[x=y<<1|_]))return this;if(!n.length)break;(e[x+1&3]||e[x+2&3]||e[x+3&3])&&(o=e,S=x)}for(;n.data!==t;)if(r=n,!(n=n.next))return this;return(i=n.next)&&delete n.
next,r?(i?r.next=i:delete r.next,this):e?(i?e[x]=i:delete e[x],(n=e[0]||e[1]||e[2]||e[3])&&n===(e[3]||e[2]||e[1]||e[0])&&!n.length&&(o?o[S]=n:this._root=n),this):
(this._root=i,this)}function ad(t){for(var e=0,n=t.length;e<n;++e)this.remove(t[e]);return this}function ud(){return this._root}function cd(){var t=0;return this.
visit(function(e){if(!e.length)do++t;while(e=e.next)}),t}function fd(t){var e=[],n,o=this._root,r,i,s,l,a;for(o&&e.push(new re(o,this._x0,this._y0,this._x1,this.
_y1));n=e.pop();)if(!t(o=n.node,i=n.x0,s=n.y0,l=n.x1,a=n.y1)&&o.length){var c=(i+l)/2,h=(s+a)/2;(r=o[3])&&e.push(new re(r,c,h,l,a)),(r=o[2])&&e.push(new re(r,i,
h,c,a)),(r=o[1])&&e.push(new re(r,c,s,l,h)),(r=o[0])&&e.push(new re(r,i,s,c,h))}return this}function hd(t){var e=[],n=[],o;for(this._root&&e.push(new re(this._root,
this._x0,this._y0,this._x1,this._y1));o=e.pop();){var r=o.node;if(r.length){var i,s=o.x0,l=o.y0,a=o.x1,c=o.y1,h=(s+a)/2,p=(l+c)/2;(i=r[0])&&e.push(new re(i,s,l,
h,p)),(i=r[1])&&e.push(new re(i,h,l,a,p)),(i=r[2])&&e.push(new re(i,s,p,h,c)),(i=r[3])&&e.push(new re(i,h,p,a,c))}n.push(o)}for(;o=n.pop();)t(o.node,o.x0,o.y0,o.
x1,o.y1);return this}function dd(t){return t[0]}function pd(t){return arguments.length?(this._x=t,this):this._x}function md(t){return t[1]}function gd(t){return arguments.
length?(this._y=t,this):this._y}function ds(t,e,n){var o=new ps(e??dd,n??md,NaN,NaN,NaN,NaN);return t==null?o:o.addAll(t)}function ps(t,e,n,o,r,i){this._x=t,this.
_y=e,this._x0=n,this._y0=o,this._x1=r,this._y1=i,this._root=void 0}function _u(t){for(var e={data:t.data},n=e;t=t.next;)n=n.next={data:t.data};return e}var ie=ds.
prototype=ps.prototype;ie.copy=function(){var t=new ps(this._x,this._y,this._x0,this._y0,this._x1,this._y1),e=this._root,n,o;if(!e)return t;if(!e.length)return t.
_root=_u(e),t;for(n=[{source:e,target:t._root=new Array(4)}];e=n.pop();)for(var r=0;r<4;++r)(o=e.source[r])&&(o.length?n.push({source:o,target:e.target[r]=new Array(
4)}):e.target[r]=_u(o));return t};ie.add=ed;ie.addAll=nd;ie.cover=od;ie.data=rd;ie.extent=id;ie.find=sd;ie.remove=ld;ie.removeAll=ad;ie.root=ud;ie.size=cd;ie.visit=
fd;ie.visitAfter=hd;ie.x=pd;ie.y=gd;var vd={value:()=>{}};function ms(){for(var t=0,e=arguments.length,n={},o;t<e;++t){if(!(o=arguments[t]+"")||o in n||/[\s.]/.test(o))throw new Error("illegal typ\
e: "+o);n[o]=[]}return new Hr(n)}function Hr(t){this._=t}function bd(t,e){return t.trim().split(/^|\s+/).map(function(n){var o="",r=n.indexOf(".");if(r>=0&&(o=n.
slice(r+1),n=n.slice(0,r)),n&&!e.hasOwnProperty(n))throw new Error("unknown type: "+n);return{type:n,name:o}})}Hr.prototype=ms.prototype={constructor:Hr,on:function(t,e){
var n=this._,o=bd(t+"",n),r,i=-1,s=o.length;if(arguments.length<2){for(;++i<s;)if((r=(t=o[i]).type)&&(r=_d(n[r],t.name)))return r;return}if(e!=null&&typeof e!="\
function")throw new Error("invalid callback: "+e);for(;++i<s;)if(r=(t=o[i]).type)n[r]=yu(n[r],t.name,e);else if(e==null)for(r in n)n[r]=yu(n[r],t.name,null);return this},
copy:function(){var t={},e=this._;for(var n in e)t[n]=e[n].slice();return new Hr(t)},call:function(t,e){if((r=arguments.length-2)>0)for(var n=new Array(r),o=0,r,
i;o<r;++o)n[o]=arguments[o+2];if(!this._.hasOwnProperty(t))throw new Error("unknown type: "+t);for(i=this._[t],o=0,r=i.length;o<r;++o)i[o].value.apply(e,n)},apply:function(t,e,n){
if(!this._.hasOwnProperty(t))throw new Error("unknown type: "+t);for(var o=this._[t],r=0,i=o.length;r<i;++r)o[r].value.apply(e,n)}};function _d(t,e){for(var n=0,
o=t.length,r;n<o;++n)if((r=t[n]).name===e)return r.value}function yu(t,e,n){for(var o=0,r=t.length;o<r;++o)if(t[o].name===e){t[o]=vd,t=t.slice(0,o).concat(t.slice(
o+1));break}return n!=null&&t.push({name:e,value:n}),t}var co=0,Fo=0,zo=0,ku=1e3,Vr,Oo,qr=0,Nn=0,Br=0,Ho=typeof performance=="object"&&performance.now?performance:Date,Su=typeof window=="object"&&window.requestAnimationFrame?
window.requestAnimationFrame.bind(window):function(t){setTimeout(t,17)};function Mu(){return Nn||(Su(wd),Nn=Ho.now()+Br)}function wd(){Nn=0}function gs(){this._call=
this._time=this._next=null}gs.prototype=bs.prototype={constructor:gs,restart:function(t,e,n){if(typeof t!="function")throw new TypeError("callback is not a func\
tion");n=(n==null?Mu():+n)+(e==null?0:+e),!this._next&&Oo!==this&&(Oo?Oo._next=this:Vr=this,Oo=this),this._call=t,this._time=n,vs()},stop:function(){this._call&&
(this._call=null,this._time=1/0,vs())}};function bs(t,e,n){var o=new gs;return o.restart(t,e,n),o}function yd(){Mu(),++co;for(var t=Vr,e;t;)(e=Nn-t._time)>=0&&t.
_call.call(void 0,e),t=t._next;--co}function xu(){Nn=(qr=Ho.now())+Br,co=Fo=0;try{yd()}finally{co=0,kd(),Nn=0}}function xd(){var t=Ho.now(),e=t-qr;e>ku&&(Br-=e,
qr=t)}function kd(){for(var t,e=Vr,n,o=1/0;e;)e._call?(o>e._time&&(o=e._time),t=e,e=e._next):(n=e._next,e._next=null,e=t?t._next=n:Vr=n);Oo=t,vs(o)}function vs(t){
if(!co){Fo&&(Fo=clearTimeout(Fo));var e=t-Nn;e>24?(t<1/0&&(Fo=setTimeout(xu,Math.ceil(t-Ho.now()-Br)+1)),zo&&(zo=clearInterval(zo))):(zo||(qr=Ho.now(),zo=setInterval(
xd,ku)),co=1,Su(xu))}}function Eu(t,e){var n,o=1;t==null&&(t=0),e==null&&(e=0);function r(){var i,s=n.length,l,a=0,c=0;for(i=0;i<s;++i)l=n[i],a+=l.x,c+=l.y;for(a=(a/s-t)*o,c=(c/s-e)*
o,i=0;i<s;++i)l=n[i],l.x-=a,l.y-=c}return r.initialize=function(i){n=i},r.x=function(i){return arguments.length?(t=+i,r):t},r.y=function(i){return arguments.length?
(e=+i,r):e},r.strength=function(i){return arguments.length?(o=+i,r):o},r}function _e(t){return function(){return t}}function fo(t){return(t()-.5)*1e-6}function Sd(t){return t.index}function Tu(t,e){var n=t.get(e);if(!n)throw new Error("node not found: "+e);return n}function Au(t){var e=Sd,n=p,o,r=_e(30),i,s,l,
a,c,h=1;t==null&&(t=[]);function p(x){return 1/Math.min(l[x.source.index],l[x.target.index])}function d(x){for(var S=0,k=t.length;S<h;++S)for(var P=0,T,D,C,V,R,
O,H;P<k;++P)T=t[P],D=T.source,C=T.target,V=C.x+C.vx-D.x-D.vx||fo(c),R=C.y+C.vy-D.y-D.vy||fo(c),O=Math.sqrt(V*V+R*R),O=(O-i[P])/O*x*o[P],V*=O,R*=O,C.vx-=V*(H=a[P]),
C.vy-=R*H,D.vx+=V*(H=1-H),D.vy+=R*H}function b(){if(s){var x,S=s.length,k=t.length,P=new Map(s.map((D,C)=>[e(D,C,s),D])),T;for(x=0,l=new Array(S);x<k;++x)T=t[x],
T.index=x,typeof T.source!="object"&&(T.source=Tu(P,T.source)),typeof T.target!="object"&&(T.target=Tu(P,T.target)),l[T.source.index]=(l[T.source.index]||0)+1,l[T.
target.index]=(l[T.target.index]||0)+1;for(x=0,a=new Array(k);x<k;++x)T=t[x],a[x]=l[T.source.index]/(l[T.source.index]+l[T.target.index]);o=new Array(k),_(),i=new Array(
k),y()}}function _(){if(s)for(var x=0,S=t.length;x<S;++x)o[x]=+n(t[x],x,t)}function y(){if(s)for(var x=0,S=t.length;x<S;++x)i[x]=+r(t[x],x,t)}return d.initialize=
function(x,S){s=x,c=S,b()},d.links=function(x){return arguments.length?(t=x,b(),d):t},d.id=function(x){return arguments.length?(e=x,d):e},d.iterations=function(x){
return arguments.length?(h=+x,d):h},d.strength=function(x){return arguments.length?(n=typeof x=="function"?x:_e(+x),_(),d):n},d.distance=function(x){return arguments.
length?(r=typeof x=="function"?x:_e(+x),y(),d):r},d}var Md=1664525,Td=1013904223,Pu=4294967296;function Pd(){let t=1;return()=>(t=(Md*t+Td)%Pu)/Pu}function Ed(t){
return t.x}function Ad(t){return t.y}var Cd=10,Ld=Math.PI*(3-Math.sqrt(5));function Cu(t){var e,n=1,o=.001,r=1-Math.pow(o,1/300),i=0,s=.6,l=new Map,a=bs(p),c=ms(
"tick","end"),h=Pd();t==null&&(t=[]);function p(){d(),c.call("tick",e),n<o&&(a.stop(),c.call("end",e))}function d(y){var x,S=t.length,k;y===void 0&&(y=1);for(var P=0;P<
y;++P)for(n+=(i-n)*r,l.forEach(function(T){T(n)}),x=0;x<S;++x)k=t[x],k.fx==null?k.x+=k.vx*=s:(k.x=k.fx,k.vx=0),k.fy==null?k.y+=k.vy*=s:(k.y=k.fy,k.vy=0);return e}
function b(){for(var y=0,x=t.length,S;y<x;++y){if(S=t[y],S.index=y,S.fx!=null&&(S.x=S.fx),S.fy!=null&&(S.y=S.fy),isNaN(S.x)||isNaN(S.y)){var k=Cd*Math.sqrt(.5+y),
P=y*Ld;S.x=k*Math.cos(P),S.y=k*Math.sin(P)}(isNaN(S.vx)||isNaN(S.vy))&&(S.vx=S.vy=0)}}function _(y){return y.initialize&&y.initialize(t,h),y}return b(),e={tick:d,
restart:function(){return a.restart(p),e},stop:function(){return a.stop(),e},nodes:function(y){return arguments.length?(t=y,b(),l.forEach(_),e):t},alpha:function(y){
return arguments.length?(n=+y,e):n},alphaMin:function(y){return arguments.length?(o=+y,e):o},alphaDecay:function(y){return arguments.length?(r=+y,e):+r},alphaTarget:function(y){
return arguments.length?(i=+y,e):i},velocityDecay:function(y){return arguments.length?(s=1-y,e):1-s},randomSource:function(y){return arguments.length?(h=y,l.forEach(
_),e):h},force:function(y,x){return arguments.length>1?(x==null?l.delete(y):l.set(y,_(x)),e):l.get(y)},find:function(y,x,S){var k=0,P=t.length,T,D,C,V,R;for(S==
null?S=1/0:S*=S,k=0;k<P;++k)V=t[k],T=y-V.x,D=x-V.y,C=T*T+D*D,C<S&&(R=V,S=C);return R},on:function(y,x){return arguments.length>1?(c.on(y,x),e):c.on(y)}}}function Lu(){
var t,e,n,o,r=_e(-30),i,s=1,l=1/0,a=.81;function c(b){var _,y=t.length,x=ds(t,Ed,Ad).visitAfter(p);for(o=b,_=0;_<y;++_)e=t[_],x.visit(d)}function h(){if(t){var b,
_=t.length,y;for(i=new Array(_),b=0;b<_;++b)y=t[b],i[y.index]=+r(y,b,t)}}function p(b){var _=0,y,x,S=0,k,P,T;if(b.length){for(k=P=T=0;T<4;++T)(y=b[T])&&(x=Math.
abs(y.value))&&(_+=y.value,S+=x,k+=x*y.x,P+=x*y.y);b.x=k/S,b.y=P/S}else{y=b,y.x=y.data.x,y.y=y.data.y;do _+=i[y.data.index];while(y=y.next)}b.value=_}function d(b,_,y,x){
if(!b.value)return!0;var S=b.x-e.x,k=b.y-e.y,P=x-_,T=S*S+k*k;if(P*P/a<T)return T<l&&(S===0&&(S=fo(n),T+=S*S),k===0&&(k=fo(n),T+=k*k),T<s&&(T=Math.sqrt(s*T)),e.vx+=
S*b.value*o/T,e.vy+=k*b.value*o/T),!0;if(b.length||T>=l)return;(b.data!==e||b.next)&&(S===0&&(S=fo(n),T+=S*S),k===0&&(k=fo(n),T+=k*k),T<s&&(T=Math.sqrt(s*T)));do
b.data!==e&&(P=i[b.data.index]*o/T,e.vx+=S*P,e.vy+=k*P);while(b=b.next)}return c.initialize=function(b,_){t=b,n=_,h()},c.strength=function(b){return arguments.length?
(r=typeof b=="function"?b:_e(+b),h(),c):r},c.distanceMin=function(b){return arguments.length?(s=b*b,c):Math.sqrt(s)},c.distanceMax=function(b){return arguments.
length?(l=b*b,c):Math.sqrt(l)},c.theta=function(b){return arguments.length?(a=b*b,c):Math.sqrt(a)},c}function Nu(t){var e=_e(.1),n,o,r;typeof t!="function"&&(t=_e(t==null?0:+t));function i(l){for(var a=0,c=n.length,h;a<c;++a)h=n[a],h.vx+=(r[a]-h.x)*o[a]*l}function s(){
if(n){var l,a=n.length;for(o=new Array(a),r=new Array(a),l=0;l<a;++l)o[l]=isNaN(r[l]=+t(n[l],l,n))?0:+e(n[l],l,n)}}return i.initialize=function(l){n=l,s()},i.strength=
function(l){return arguments.length?(e=typeof l=="function"?l:_e(+l),s(),i):e},i.x=function(l){return arguments.length?(t=typeof l=="function"?l:_e(+l),s(),i):t},
i}function Ru(t){var e=_e(.1),n,o,r;typeof t!="function"&&(t=_e(t==null?0:+t));function i(l){for(var a=0,c=n.length,h;a<c;++a)h=n[a],h.vy+=(r[a]-h.y)*o[a]*l}function s(){
if(n){var l,a=n.length;for(o=new Array(a),r=new Array(a),l=0;l<a;++l)o[l]=isNaN(r[l]=+t(n[l],l,n))?0:+e(n[l],l,n)}}return i.initialize=function(l){n=l,s()},i.strength=
function(l){return arguments.length?(e=typeof l=="function"?l:_e(+l),s(),i):e},i.y=function(l){return arguments.length?(t=typeof l=="function"?l:_e(+l),s(),i):t},
i}function _s(t){return Nd(Rd(t))}function Nd(t){let e=i=>{let s=i.reduce((a,c)=>Math.min(a,c),Number.POSITIVE_INFINITY),l=i.reduce((a,c)=>Math.max(a,c),Number.NEGATIVE_INFINITY);
return{middle:(s+l)/2,half:(l-s)/2}},n=e(t.map(i=>i.x)),o=e(t.map(i=>i.y)),r=Math.max(n.half,o.half)||1;return t.map(({x:i,y:s})=>({x:(i-n.middle)/r,y:(s-o.middle)/
r}))}function Rd(t){let e=t.nodes.length,n=(s,l,a=1)=>({x:a*Math.sin(2*Math.PI*s/l),y:-a*Math.cos(2*Math.PI*s/l)});if(e===1)return[{x:0,y:0}];let o=t.nodes.filter(
s=>s.role==="parameter_server").length;if(o>0&&o<e){let s=0,l=0;return t.nodes.map(a=>a.role!=="parameter_server"?n(l++,e-o):o===1?{x:0,y:0}:n(s++,o,.4))}let r=t.
scenario.topology==="ring",i=t.edges.length>=e*(e-1);return r||i||e<6||t.edges.length===0?t.nodes.map((s,l)=>n(l,e)):Dd(t,t.nodes.map((s,l)=>n(l,e)))}function Dd(t,e){
let n=e.map(({x:i,y:s})=>({x:300*i,y:300*s})),o=t.edges.filter(([i,s])=>i<s).map(([i,s])=>({source:i,target:s})),r=Math.min(300,Math.max(60,Math.round(6e4/n.length)));
return Cu(n).force("edges",Au(o).distance(40)).force("apart",Lu().strength(-120)).force("x",Nu().strength(.04)).force("y",Ru().strength(.04)).force("middle",Eu()).
stop().tick(r),n}var Du=36,$d=.16;function $u(t,e,n){if(!e||t.nodes.length<=Du)return{spots:_s(t),groups:[],group_of:[]};let o=Id(t),r=[];o.forEach((c,h)=>{for(let p of c)r[p]=h});
let i=new Map;for(let[c,h,...p]of t.edges){let[d,b]=[r[c],r[h]];d!==b&&i.set(`${d} ${b}`,[d,b,...p])}let s=_s({...t,nodes:o.map((c,h)=>({id:h,role:"peer",name:"",
events:0})),edges:[...i.values()]}),l=o.map((c,h)=>({...s[h],members:c,open:h===n})),a=[];for(let{members:c,open:h,x:p,y:d}of l)c.forEach((b,_)=>{let y=2*Math.PI*
_/c.length,x=h?$d:0;a[b]={x:p+x*Math.sin(y),y:d-x*Math.cos(y)}});return{spots:a,groups:l,group_of:r}}function Id(t){let e=t.nodes.length,n=Math.ceil(e/Du),o=t.nodes.
map(()=>[]);for(let[s,l]of t.edges)o[s]?.push(l);let r=new Array(e).fill(-1),i=[];for(let s=0;s<e;++s){if(r[s]!==-1)continue;let l=[s];r[s]=i.length;for(let h=0;h<
l.length&&l.length<n;++h)for(let p of o[l[h]]??[])r[p]===-1&&l.length<n&&(r[p]=i.length,l.push(p));let a=o[s]?.find(h=>r[h]!==-1&&r[h]!==i.length),c=a===void 0?
void 0:i[r[a]];if(c&&l.length<n/3){for(let h of l)r[h]=r[a];c.push(...l)}else i.push(l)}return i}function Iu(t){if(t.length>400)return 1;let e=2;return t.forEach(
(n,o)=>{for(let r of t.slice(o+1))e=Math.min(e,Math.hypot(n.x-r.x,n.y-r.y))}),e}function Wu(t,e,n,o,{name:r,step:i,ink:s,halo:l}){let a=St();if(t.textAlign="center",t.textBaseline="middle",o<9){t.font=`600 12px ${a.font}`,t.fillStyle=a.ink,
t.fillText(r,e,n-o-12);return}t.font=`600 ${Math.round(Math.min(14,o*.75))}px ${a.font}`,l&&(t.strokeStyle=a.paper,t.lineWidth=3,t.lineJoin="round",t.strokeText(
r,e,n+.5)),t.fillStyle=s,t.fillText(r,e,n+.5),!(o<18||i===void 0)&&(t.font=`11px ${a.font}`,t.fillStyle=a.quiet,t.fillText(`step ${i}`,e,n+o+13))}function Gr(t,{x:e,y:n},o){t.beginPath(),t.arc(e,n,o,0,2*Math.PI)}function zu(t,e){return[t.idle,t.computing,t.waiting,t.down][e]??t.idle}function ws(t,e,n,o){let r=St();
t.strokeStyle=o?r.accent:r.faint,t.lineWidth=2,Gr(t,e,n+4),t.stroke()}function Fu(t,e,n,[o,,r],i){let s=St(),{x:l,y:a}=e,c=s.ink;if(t.fillStyle=s.paper,Gr(t,e,n),
t.fill(),i!==void 0)i!==null&&(t.fillStyle=Eo(i),t.fill(),c=i>.55?"#111":"#fff");else if(o===1&&(t.globalAlpha=.25,t.fillStyle=s.computing,t.fill(),t.globalAlpha=
1,r>=0)){let h=-Math.PI/2;t.beginPath(),t.moveTo(l,a),t.arc(l,a,n,h,h+2*Math.PI*Math.min(r,1)),t.fill()}return t.strokeStyle=zu(s,o),t.lineWidth=n>8?2.5:1.5,Gr(
t,e,n),(i===void 0||n>8)&&t.stroke(),o===3&&(t.beginPath(),t.moveTo(l-n*.7,a-n*.7),t.lineTo(l+n*.7,a+n*.7),t.stroke()),c}function Ou(t,e,n,o,r){let i=St(),{x:s,
y:l}=e;t.fillStyle=r==null?i.paper:Eo(r),Gr(t,e,n),t.fill();let a=-Math.PI/2;t.lineWidth=Math.max(3,n*.3);for(let c of[1,2,0,3]){let h=o.filter(p=>p===c).length/
o.length;h!==0&&(t.strokeStyle=zu(i,c),t.beginPath(),t.arc(s,l,n,a,a+2*Math.PI*h),t.stroke(),a+=2*Math.PI*h)}n<8||(t.font=`600 ${Math.min(11,n)}px ${i.font}`,t.
textAlign="center",t.textBaseline="middle",t.fillStyle=r!=null&&r<=.55?"#fff":i.ink,r!=null&&r>.55&&(t.fillStyle="#111"),t.fillText(String(o.length),s,l+.5))}var Hu=4,ys=.5,Wd=1500,jr=class{constructor(e,n){this.store=e;this.walk=n;this.#r=new ue("traffic",o=>this.#a({traffic:o}),n.fail),this.#i=new ue("lanes",o=>this.#a(
{lanes:o}),n.fail),e.listen(o=>{(o.has("run")||o.has("speed"))&&this.#u(),o.has("playing")&&e.state.playing&&this.#c()})}#t=[];#n=Number.NEGATIVE_INFINITY;#e={};#r;#i;#s=0;#l=0;frames=0;toggle(){
let{playing:e,time:n,run:o}=this.store.state;!e&&n>=o.end&&this.walk.scrub(0),this.store.set({playing:!e,following:!1,problem:""})}passing(e){return this.#f(e)?.
events??[]}doing(e,n){let o=this.#f(n)?.stretches.get(e);if(!o)return;let r=0,i=o.length;for(;r<i;){let s=r+i>>1;o[s][1]>n?i=s:r=s+1}return o[r]}#f(e){return this.#t.
find(n=>e>=n.from&&e<n.to)}#u(){this.#t=[],this.#e={},this.#n=Number.NEGATIVE_INFINITY}#c(){this.#u(),this.#s=performance.now(),requestAnimationFrame(this.#o)}#o=e=>{
let{playing:n,speed:o,run:r,window:i}=this.store.state;if(!n)return;let s=Math.min((e-this.#s)/1e3,.1);this.#s=e;let l=this.store.state.time;this.#d(l);let a=this.#t.
length===0?l:Math.min(l+s*o,r.end);++this.frames,e-this.#l>120||a===r.end?(this.#l=e,this.walk.follow(a)):this.store.set({time:a});let c=i[1]-i[0];a>i[1]-c/5&&i[1]<
r.end&&this.walk.window([a-c/5,a+c*4/5]),a>=r.end?this.store.set({playing:!1,following:r.state===1}):requestAnimationFrame(this.#o)};#d(e){let{recording:n,run:o,
speed:r}=this.store.state,i=this.#t.at(-1),s=i?i.to:Math.floor(e);if(this.#n===s||i&&i.to-e>r*Hu/2)return;this.#n=s;let l=s+Math.max(2,Math.ceil(r*Hu)),a=s-Math.
ceil(r*ys);this.#r.ask({recording:n,from:a,to:l,limit:Wd}),this.#i.ask({recording:n,from:s,to:l,count:Math.min(o.nodes.length,2e3)||1,columns:600})}#a(e){this.#e=
{...this.#e,...e};let{traffic:n,lanes:o}=this.#e;if(!n||!o||o.from!==this.#n||n.to!==o.to)return;let r=new Map;for(let i of o.lanes)i.stretches&&r.set(i.node,i.
stretches);this.#t=[...this.#t.slice(-1),{from:o.from,to:o.to,events:n.events,stretches:r}],this.#e={}}};var zd=450,Fd=200,Ur=class{constructor(e,n,o,r){this.store=n;this.player=r;this.#t=new xn(e,()=>this.#w());let i=this.#a=n.redraw(["run","event","time","moment",
"node","chain","colour"],()=>this.#M());this.#n=new xn(e,i),this.#n.canvas.classList.add("front"),this.#u=new ue("traffic",({events:s})=>{this.#f=s,i()},o.fail),
n.listen(s=>{s.has("grouped")&&(this.#r=null),["run","grouped","edges"].some(h=>s.has(h))&&this.#h();let{playing:l,event:a,following:c}=n.state;l||!["event","pl\
aying","time","run"].some(h=>s.has(h))||(s.has("event")&&(this.#c={event:a,at:_r.matches||c?0:performance.now()}),this.#g())}),Po(()=>this.#w()),this.#h(),this.#g(),
this.#b()}#t;#n;#e={spots:[],groups:[],group_of:[]};#r=null;#i=0;#s=0;#l=[];#f=[];#u;#c={event:-1,at:0};#o=null;#d=[0,0];#a;#b(){let{canvas:e}=this.#n;e.addEventListener(
"pointermove",n=>{this.#o=this.#x(n),e.style.cursor=this.#o===null?"":"pointer",this.#a()}),e.addEventListener("pointerleave",()=>{this.#o=null,this.#a()}),e.addEventListener(
"click",n=>{let o=this.#x(n),r=o===null?void 0:this.#v(o);if(r&&!r.open)this.#r=this.#e.groups.indexOf(r),this.#h();else{let{node:i}=this.store.state;this.store.
set({node:o===i?null:o})}})}#g(){let{recording:e,time:n}=this.store.state,o=Math.floor(n);this.#u.ask({recording:e,from:o,to:o+1,limit:2e3})}#v(e){return this.#e.
groups[this.#e.group_of[e]??-1]}#h(){let{run:e,grouped:n,edges:o}=this.store.state;this.#e=$u(e,n,this.#r);let r=l=>{let a=this.#v(l);return a&&!a.open?a.members[0]:
l},i=new Map;for(let[l,a,,c,h]of e.edges){let p=[r(l),r(a)].sort((b,_)=>b-_);if(p[0]===p[1])continue;let d=i.get(p.join(" "))??0;i.set(p.join(" "),o==="bytes"?d+
c:Math.max(d,h))}let s=1;for(let l of i.values())s=Math.max(s,l);this.#l=[...i].map(([l,a])=>{let[c=0,h=0]=l.split(" ").map(Number),{spots:p}=this.#e,d=.75+(o===
"bytes"?1.5:3.5)*Math.sqrt(a/s);return{a:p[c],b:p[h],width:d}}),this.#w(),this.#a()}#_(e){let{width:n,height:o}=this.#t,r=Math.min(n,o)/2-this.#i-26,i=Math.min(
Math.max(1,(n/2-this.#i-26)/r),1.5);return{x:n/2+e.x*r*i,y:o/2+e.y*r}}#p(e){return this.#_(this.#e.spots[e]??{x:0,y:0})}#m(e){let n=this.#v(e);return n&&!n.open?
this.#s:this.#i}#S(){let{width:e,height:n}=this.#t,{groups:o,spots:r}=this.#e,i=Math.min(e,n)/2-40,s=a=>{let c=Math.sqrt(e*n/Math.max(a.length,1)),h=Math.min(24,
c*.13,i*Iu(a)*.38);return Math.max(2.5,h)},l=o.find(a=>a.open)?.members;this.#i=s(l?.map(a=>r[a])??r),this.#s=s(o)}#x(e){let n=null,o=Number.POSITIVE_INFINITY;return this.#e.
spots.forEach((r,i)=>{let{x:s,y:l}=this.#p(i),a=Math.hypot(e.offsetX-s,e.offsetY-l);a<o&&a<Math.max(this.#m(i),8)+3&&([n,o]=[i,a])}),n}#w(){this.#S();let e=this.#t.
clear(),n=this.#l.length>Fd;e.strokeStyle=St().edge,e.globalAlpha=n?Math.min(1,800/this.#l.length):1;for(let{a:o,b:r,width:i}of this.#l)e.lineWidth=n?.75:i,e.beginPath(),
this.#k(e,[this.#_(o),this.#_(r)]),e.stroke();e.globalAlpha=1}#M(){let{run:e,time:n,moment:o,node:r}=this.store.state,i=this.#n.clear();this.#C(i),this.#e.groups.
length===0&&this.#L(i,n),this.#N(i,e);let s=this.#R(i,n);this.#d=wr(o?.values??[]);for(let a of this.#e.groups)a.open||this.#D(i,a,n);let l=[r,this.#o];e.nodes.
forEach((a,c)=>{l.includes(c)||this.#A(i,c,n)});for(let a of new Set(l))a!==null&&this.#A(i,a,n);s&&this.#a()}#y(e,n){let o=this.#p(e),r=this.#p(n),i=Math.hypot(
r.x-o.x,r.y-o.y)||1,s=Math.min(4,this.#i/4),[l,a]=[(r.x-o.x)/i,(r.y-o.y)/i],[c,h]=[this.#m(e)+1,this.#m(n)+1];return[{x:o.x+l*c-a*s,y:o.y+a*c+l*s},{x:r.x-l*h-a*
s,y:r.y-a*h+l*s}]}#k(e,[n,o]){e.moveTo(n.x,n.y),e.lineTo(o.x,o.y)}#C(e){let{node:n,run:o}=this.store.state;if(n!==null){e.strokeStyle=St().faint,e.lineWidth=2,e.
beginPath();for(let[r,i]of o.edges)(r===n||i===n)&&this.#k(e,[this.#p(r),this.#p(i)]);e.stroke()}}#T(e,n){let{playing:o,moment:r}=this.store.state,i=o?this.player.
doing(e,n):void 0;if(i)return[i[2],i[3],(n-i[0])/Math.max(i[1]-i[0],1)];let s=r?.nodes[e];return s?[s[0],s[1],-1]:[0,-1,-1]}#L(e,n){e.strokeStyle=St().waiting,e.
fillStyle=St().waiting,e.lineWidth=2,this.store.state.run.nodes.forEach((o,r)=>{let[i,s]=this.#T(r,n);if(i!==2||s<0)return;let[l,a]=this.#y(r,s);e.setLineDash([
2,5]),e.beginPath(),this.#k(e,[l,a]),e.stroke(),e.setLineDash([]);let c=Math.atan2(a.y-l.y,a.x-l.x),h=Math.min(8,this.#i*.6);e.beginPath(),e.moveTo(a.x,a.y);for(let p of[
-.5,.5])e.lineTo(a.x-h*Math.cos(c+p),a.y-h*Math.sin(c+p));e.fill()})}#N(e,n){let o=this.store.state.chain.at(-1),r=o===void 0?[]:un.get(o)??[],i=new Map(n.nodes.
map((s,l)=>[s.id,l]));e.strokeStyle=St().accent,r.slice(-60).forEach((s,l,a)=>{let c=i.get(s.source),h=i.get(s.destination);c===void 0||h===void 0||c===h||(e.globalAlpha=
.15+.85*((l+1)/a.length)**3,e.lineWidth=3,e.beginPath(),this.#k(e,this.#y(c,h)),e.stroke())}),e.globalAlpha=1}#R(e,n){let{playing:o,speed:r,event:i}=this.store.
state,s=Math.min(6,Math.max(1.2,this.#i*.3));if(o){for(let[,a,c,h,p,d]of this.player.passing(n)){let b=Math.max(d-p,r*ys),_=(n-p)/b;c>=0&&_>0&&_<1&&this.#P(e,a,
c,h,_,s)}return!1}let l=1-(performance.now()-this.#c.at)/zd;for(let[a,c,h,p,d,b,_]of this.#f)h<0||(a===i&&this.#c.event===i&&l>0?this.#P(e,c,h,p,1-l**2,s*1.3):a>
i&&(_??0)<=i&&this.#P(e,c,h,p,Math.min(.9,Math.max(.1,b>d?(n-d)/(b-d):.5)),s));return l>0}#P(e,n,o,r,i,s){let[l,a]=this.#y(o,r),c=l.x+(a.x-l.x)*i,h=l.y+(a.y-l.y)*
i,{kinds:p,paper:d}=St();e.fillStyle=p[kn(this.store.state.run,n)]??"",e.strokeStyle=d,e.lineWidth=1,e.beginPath(),e.arc(c,h,s,0,2*Math.PI),e.fill(),e.stroke()}#E(e){
let{colour:n,moment:o}=this.store.state;if(!n)return;let r=e.map(a=>o?.values?.[a]).filter(a=>a!=null);if(r.length===0)return null;let[i,s]=this.#d,l=r.reduce((a,c)=>a+
c,0)/r.length;return s>i?(l-i)/(s-i):.5}#D(e,n,o){let{node:r}=this.store.state,i=this.#_(n),s=this.#s;for(let a of[this.#o,r])a!==null&&n.members.includes(a)&&ws(
e,i,s+2,a===r);let l=n.members.map(a=>this.#T(a,o)[0]);Ou(e,i,s,l,this.#E(n.members))}#A(e,n,o){let r=this.#v(n);if(r&&!r.open)return;let{moment:i,node:s,run:l}=this.
store.state,a=this.#p(n),c=this.#i,h=n===s||n===this.#o;h&&ws(e,a,c,n===s);let p=this.#T(n,o),d=this.#E([n]),b=Fu(e,a,c,p,d);c<9&&!h||Wu(e,a.x,a.y,c,{name:String(
l.nodes[n]?.id??n),step:i?.nodes[n]?.[2],ink:b,halo:d===void 0&&p[2]>=0})}};var Od=[["space","play or pause"],["\u2192  \u2190","next event, event before"],["shift \u2192  \u2190","a round on, a round back"],["home  end","start and end \
of the run"],[",  .","slower, faster"],["+  \u2212  0","zoom in, zoom out, whole run"],["\u2191  \u2193","choose a node"],["w","why did this happen?"],["f","wha\
t if, from here on, \u2026?"],["p","pin this moment, to compare others with it"],["m","mark this place"],["l","stay with a run that goes on"],["g","many nodes a\
s few groups, or one by one"],["a","arrows of messages on or off"],["/","ask: any command of the replay prompt"],["esc","forget the node and the causes"],["t","\
light or dark"]];function Vu({store:t,tour:e}){let{help:n}=Pt(t,"help");if(!n)return null;let o=()=>t.set({help:!1});return v(Or,{label:"Keys",close:o,children:[
v("h2",{children:"How to read this page"}),v("p",{children:"Circles are nodes; they fill while they compute a gradient. Dots on lines are messages. A dotted arr\
ow leads from a node that waits to the one it waits for. Below is the whole run as a curve, and the marked part of it as a lane for each node."}),v("p",{children:"\
Drag over the curve to look closer, drag in the lanes to go through time, turn the wheel to zoom."}),v("dl",{class:"keys",children:Od.map(([r,i])=>[v("dt",{children:v(
"kbd",{children:r})}),v("dd",{children:i})])}),v("button",{type:"button",autofocus:!0,onClick:o,children:"Close"})," ",t.state.can.tour&&v("button",{type:"butto\
n",onClick:e,children:"Take the tour"})," ",v("a",{class:"quiet",href:"/licences.txt",children:"Licences"})]})}function qu(){let t=document.getElementById("prompt");t.value="mark ",t.focus()}function Hd({store:t,walk:e,again:n}){let{recording:o}=Pt(t,"recording"),[r,i]=Tt(
[]);return ce(()=>{ct("command",{recording:o,event:0,line:"marks"}).then(s=>i(s.answer.marks)).catch(e.fail)},[o,n]),r.length===0?null:v("p",{class:"marks",children:r.
map(s=>v("button",{type:"button",title:`event ${s.event}`,onClick:()=>void e.go(`goto ${s.mark}`),children:s.mark}))})}function Bu({store:t,walk:e}){let[n,o]=Tt(
0),[r,i]=Tt({text:"",wrong:!1}),[s,l]=Tt([]),a=Xn([]),c=Xn(0),h=Xn(null),p=async()=>{let _=h.current?.value.trim()??"";if(!_)return i({text:"",wrong:!1});a.current.
push(_),c.current=0,l([]),i({text:"\u2026",wrong:!1});try{let y=await e.command(_);i({text:y?.text??"",wrong:!1}),_.startsWith("mark")&&o(n+1)}catch(y){i({text:y.
message,wrong:!0})}},d=async _=>{let{recording:y}=t.state,x=_.value,{words:S}=await ct("words",{recording:y,line:x}),k=x.slice(0,Math.max(x.lastIndexOf(" "),x.lastIndexOf(
"	"))+1),P=S[0]??"";for(let T of S)for(;!T.startsWith(P);)P=P.slice(0,-1);k.length+P.length>x.length&&(_.value=k+P+(S.length===1?" ":"")),l(S.length>1?S:[])};return v(
"section",{class:"prompt",children:[v(Hd,{store:t,walk:e,again:n}),v("label",{children:[v("span",{"aria-hidden":"true",children:"\u203A"}),v("input",{ref:h,id:"\
prompt","aria-label":"Command of the replay prompt",placeholder:"until staleness > 4",spellcheck:!1,autocomplete:"off",onKeyDown:_=>{let y=_.currentTarget;if(_.
stopPropagation(),_.key==="Enter")p();else if(_.key==="Tab"&&y.value&&!_.shiftKey)d(y).catch(e.fail);else{if(_.key==="Escape")return y.blur();if(_.key==="ArrowU\
p"||_.key==="ArrowDown"){let x=a.current;c.current=Math.min(x.length,Math.max(0,c.current+(_.key==="ArrowUp"?1:-1))),y.value=x[x.length-c.current]??""}else return}
_.preventDefault()}}),v("kbd",{children:"/"})]}),s.length>0&&v("p",{class:"offered",children:s.slice(0,60).join("  ")}),r.text&&v("pre",{class:r.wrong?"problem":
"",role:"status",children:r.text})]})}function Gu(t,e,n){let o=i=>{let{node:s,run:l}=t.state,a=l.nodes.length;t.set({node:s===null?i>0?0:a-1:(s+i+a)%a})},r={" ":()=>n.toggle(),ArrowRight:i=>void e.go(
i?"step round":"step"),ArrowLeft:i=>void e.go(i?"back round":"back"),Home:()=>void e.go("goto start"),End:()=>void e.go("goto end"),",":()=>Ao(t,-1),".":()=>Ao(
t,1),"+":()=>e.zoom(.5),"=":()=>e.zoom(.5),"-":()=>e.zoom(2),0:()=>e.window([0,t.state.run.end]),ArrowDown:()=>o(1),ArrowUp:()=>o(-1),w:()=>void e.why(),f:()=>t.
set({forking:t.state.can.fork}),p:()=>hs(t),m:()=>qu(),l:()=>fr(t),g:()=>t.set({grouped:!t.state.grouped}),a:()=>t.set({arrows:!t.state.arrows}),t:()=>br(),"/":()=>document.
getElementById("prompt")?.focus(),"?":()=>t.set({help:!t.state.help}),Escape:()=>t.set(t.state.help?{help:!1}:{node:null,chain:[],tour:null,problem:""})};addEventListener(
"keydown",i=>{let s=i.target;if(i.ctrlKey||i.metaKey||i.altKey||s.closest("input, select, textarea")||i.key===" "&&s.closest("button"))return;let l=r[i.key];l&&
(i.preventDefault(),l(i.shiftKey))})}var Vd=["recording","event","node","from","to"],qd=["metric","colour"];function ju(){let t=new URLSearchParams(location.hash.slice(1)),e={};for(let n of Vd){let o=Number.
parseInt(t.get(n)??"",10);Number.isSafeInteger(o)&&(e[n]=o)}for(let n of qd){let o=t.get(n);o!==null&&(e[n]=o)}return e}function Bd({recording:t,event:e,node:n,
metric:o,colour:r,window:i}){let s=new URLSearchParams;return t>0&&s.set("recording",String(t)),s.set("event",String(e)),n!==null&&s.set("node",String(n)),o&&s.
set("metric",o),r&&s.set("colour",r),s.set("from",String(i[0])),s.set("to",String(i[1])),`#${s}`}function Uu(t){let e;t.listen(()=>{clearTimeout(e),e=setTimeout(
()=>{t.state.playing||history.replaceState(null,"",Bd(t.state))},250)})}function ho({values:t,width:e,height:n,label:o,scale:r=1,signed:i=!1}){let s=Xn(null);return ce(()=>{let l=s.current?.getContext("2d");if(!l)return;let a=l.createImageData(
e,n),c=e*n,h=t.reduce((p,d)=>Math.max(p,Math.abs(d??0)),1e-30);for(let p=0;p<c;++p){let d=i?Gd(Eo(.5+.5*(t[p]??0)/h)):[0,1,2].map(b=>t[t.length>=3*c?p+b*c:p]??0);
a.data.set([...d,255],4*p)}l.putImageData(a,0,0)},[t,e,n]),v("canvas",{ref:s,class:"pixels",role:"img","aria-label":o,title:o,width:e,height:n,style:{width:e*r,
height:n*r}})}function Gd(t){return(t.match(/\d+/g)??[]).map(Number)}var jd=64,po={width:11,height:56};function Ud({layer:t}){let e=Math.max(...t.histogram,1),n=t.histogram.length*po.width;return v("svg",{class:"histogram",viewBox:`\
0 0 ${n} ${po.height}`,role:"img","aria-label":`Histogram of ${t.name}`,children:t.histogram.map((o,r)=>{let i=o===0?0:1+(po.height-1)*(o/e);return v("rect",{x:r*
po.width,y:po.height-i,width:po.width-1,height:i,children:v("title",{children:o})})})})}function Kd({layer:t}){let{values:e,shape:n}=t;if(!e)return null;let[o=1,
r=1,i=1,s=1]=n;if(n.length===4&&i*s>1){let l=i*s,a=Math.min(jd,o*r);return v("div",{class:"maps",children:Array.from({length:a},(c,h)=>v(ho,{values:e.slice(h*l,
(h+1)*l),width:s,height:i,scale:Math.max(2,Math.floor(30/s)),label:`Kernel from channel ${h%r} to ${Math.floor(h/r)}`,signed:!0}))})}return n.length!==2||o*r<16?
null:v(ho,{values:e,width:r,height:o,scale:Math.min(8,300/r),label:`${t.name}: a row for each output`,signed:!0})}function Ku({layer:t}){return v("div",{class:"\
layer",children:[v("p",{class:"quiet",children:[t.name," \xB7 ",t.shape.join(" \xD7 "),t.no_numbers>0&&` \xB7 ${t.no_numbers} are no numbers`]}),v(Ud,{layer:t}),
v("p",{class:"ends quiet",children:[v("span",{children:Gt(t.min)}),v("span",{children:Gt(t.max)})]}),v(Kd,{layer:t})]})}var Yd=[["weights","parameters"],["grad","gradient"],["optimizer","optimizer"],["buffers","buffers"]];async function Jd(t,e,n,o){let[r,i]=o.split(" ");if(r==="m\
ean")return{of:"mean"};if(r==="node")return{to:{...Yu(t,n),node:Number(i)}};if(r==="pinned"&&t.pinned)return{to:{...t.pinned,node:e}};if(r==="run"){let s=Number(
i),l=await ct("moment",{recording:s,time:Math.floor(t.time)});return{to:{recording:s,event:l.event??0,node:e}}}return{}}var Yu=({recording:t},e)=>({recording:t,
event:e});function Zd({store:t,walk:e,id:n}){let{told:o}=pr(t,`when ${n}`),r=o?.answer.event;return r?v("p",{class:"quiet",children:["Last written when node ",n,
" ",xr(r),","," ",v("button",{type:"button",class:"link",onClick:()=>void e.go(`goto ${r.sequence}`),children:["event ",r.sequence]})]}):null}function Ju({store:t,
walk:e,node:n}){let{run:o,recordings:r,recording:i,pinned:s,can:l}=t.state,[a,c]=Tt("weights"),[h,p]=Tt(""),[d,b]=Tt(""),[_,y]=Tt(0);ce(()=>p(""),[i]);let{answer:x,
problem:S}=mr(t,`${n} ${a} ${h} ${d} ${_}`,async(R,O)=>ct("layers",{...Yu(R,O),node:n,kind:a,layer:d,...await Jd(R,n,O,h)})),k=()=>void ct("command",{recording:i,
event:0,line:"exact on"}).then(()=>y(_+1)).catch(e.fail),P=x?.layers??[],T=P.find(R=>R.name===d),D=R=>h?R.distance:R.norm,C=Math.max(...P.map(R=>D(R)??0),1e-30),
V=o.nodes[n]?.id??n;return v(Jt,{children:[v("div",{class:"choice",children:[v("select",{"aria-label":"State",value:a,onChange:R=>c(R.currentTarget.value),children:Yd.
map(([R,O])=>v("option",{value:R,children:O}))}),v("select",{"aria-label":"Compared with",value:h,onChange:R=>p(R.currentTarget.value),children:[v("option",{value:"",
children:"norm"}),a==="weights"&&v("option",{value:"mean",children:"distance to the mean of all"}),s&&v("option",{value:"pinned",children:"distance to the pinne\
d moment"}),r.map((R,O)=>O!==i&&v("option",{value:`run ${O}`,children:["distance to ",Sn(r,O)]})),o.nodes.slice(0,500).map((R,O)=>O!==n&&v("option",{value:`node\
 ${O}`,children:["distance to node ",R.id]}))]})]}),S&&v("p",{class:"quiet",children:S}),l.exact&&(S||x&&!x.exact)&&v("p",{class:"quiet",children:[x&&!S&&`This \
is how it was at event ${x.event}. `,v("button",{type:"button",class:"link",onClick:k,children:"Run it again to know it exactly"})]}),P.length>0&&v("table",{children:v(
"tbody",{children:P.map(R=>v("tr",{"aria-current":R.name===d,children:[v("td",{children:v("button",{type:"button",class:"link",onClick:()=>b(R.name===d?"":R.name),
children:R.name})}),v("td",{class:"number",children:Gt(D(R))}),v("td",{class:"bars",children:v("meter",{min:0,max:C,value:D(R)??0,"aria-label":R.name})})]}))})}),
T&&v(Ku,{layer:T}),a==="weights"&&v(Zd,{store:t,walk:e,id:V})]})}function Zu({store:t,node:e}){let{answer:n,problem:o}=mr(t,String(e),({recording:l},a)=>ct("predictions",{recording:l,event:a,node:e}));if(o)return v("p",{class:"\
quiet",children:o});if(!n)return v("p",{class:"quiet",children:"Loading the data\u2026"});let[r=1,i=1]=n.shape.slice(-2),s=n.samples.filter(l=>l.classes?.[0]?.[0]===
l.target).length;return v(Jt,{children:[n.samples[0]?.classes&&v("p",{class:"quiet",children:[s," of ",n.samples.length," test pictures are taken for what they \
are."]}),v("ul",{class:"samples",children:n.samples.map(({pixels:l,target:a,classes:c,output:h})=>v("li",{class:c&&c[0]?.[0]!==a?"wrong":"",children:[l&&v(ho,{values:l,
width:i,height:r,scale:Math.max(1,56/i),label:`Of class ${a}`}),c?c.map(([p,d])=>v("span",{"aria-current":p===a,children:[p," ",v("meter",{min:0,max:1,value:d})]})):
`${Gt(h)} for ${Gt(a)}`]}))}),n.maps&&v(Jt,{children:[v("p",{class:"quiet",children:["What ",n.maps.layer," sees of the first one:"]}),v("div",{class:"maps",children:n.
maps.maps.map((l,a)=>v(ho,{values:l,width:n.maps?.width??1,height:n.maps?.height??1,scale:Math.max(1,44/(n.maps?.width??1)),label:`Channel ${a}`}))})]})]})}var Qd=["Parameters","Sight","Inbox","Links","Options"];function Qu({store:t,walk:e}){let{node:n,run:o,moment:r,can:i}=Pt(t,"node","run","moment"),[s,l]=Tt("Par\
ameters");if(n===null)return null;let a=o.nodes[n],c=r?.nodes[n];if(!a)return null;let p=["idle","computing a gradient",`waiting${c&&c[1]>=0?` for node ${o.nodes[c[1]]?.
id}`:""}`,"down"][c?.[0]??0];return v("section",{children:[v("div",{class:"title",children:[v("h2",{children:["Node ",a.id]}),v("button",{type:"button",class:"p\
lain","aria-label":"Close",onClick:()=>t.set({node:null}),children:"\xD7"})]}),v("p",{class:"quiet",children:[Rt(a.role)," \xB7 ",p," \xB7 step ",c?.[2]??0," \xB7 ",
c?.[3]??0," on the way to it"]}),v("div",{role:"tablist",class:"tabs",children:Qd.filter(d=>d!=="Sight"||i.predict).map(d=>v("button",{type:"button",role:"tab",
"aria-selected":d===s,onClick:()=>l(d),children:d}))}),s==="Parameters"&&v(Ju,{store:t,walk:e,node:n}),s==="Sight"&&v(Zu,{store:t,node:n}),s==="Inbox"&&v(Xd,{store:t,
id:a.id}),s==="Links"&&v(tp,{store:t,node:n}),s==="Options"&&v(ep,{store:t,id:a.id})]})}function Xd({store:t,id:e}){let{told:n,problem:o}=pr(t,`show ${e} inbox`),
r=n?.answer.inbox??[];return o?v("p",{class:"quiet",children:o}):n&&r.length===0?v("p",{class:"quiet",children:"Nothing is on its way to this node."}):v("table",
{children:v("tbody",{children:r.slice(0,50).map(i=>v("tr",{children:[v("td",{children:Rt(i.kind)}),v("td",{children:i.source>=0&&i.source!==i.destination?`from ${i.
source}`:"its own"}),v("td",{class:"number",children:["at ",dt(i.time)]})]}))})})}function tp({store:t,node:e}){let{run:n}=t.state,o=n.edges.filter(([r,i])=>r===
e||i===e);return v("table",{children:[v("thead",{children:v("tr",{children:[v("th",{children:"edge"}),v("th",{class:"number",children:"messages"}),v("th",{class:"\
number",children:"sent"}),v("th",{class:"number",children:"mean way"})]})}),v("tbody",{children:o.slice(0,200).map(([r,i,s,l,a])=>v("tr",{children:[v("td",{children:v(
"button",{type:"button",class:"link",onClick:()=>t.set({node:r===e?i:r}),children:r===e?`to ${n.nodes[i]?.id}`:`from ${n.nodes[r]?.id}`})}),v("td",{class:"numbe\
r",children:s}),v("td",{class:"number",children:yr(l)}),v("td",{class:"number",children:dt(a)})]}))})]})}function ep({store:t,id:e}){let{recording:n}=t.state,{told:o,
problem:r}=Mo(n,0,`show ${e} options`);return v("pre",{children:o?.text??r})}var np=13,op=32,rp=4e3,ip=6,Kr=class{constructor(e,n,o,r){this.place=e;this.tip=n;this.store=o;this.walk=r;this.#l=document.createElement("div"),this.#l.className=
"tall";let i=o.redraw(["run","grown","event","time","window","node","chain","hover","arrows"],()=>this.#_());this.#t=new xn(e,()=>{this.#a(),this.#f(),i()}),e.append(
this.#l),this.#r=new ue("lanes",s=>{this.#n=s,i()},r.fail),this.#i=new ue("traffic",s=>{this.#e=s,i()},r.fail),o.listen(s=>{s.has("run")&&(this.#u(),this.#n=null,
this.#e=null,this.place.scrollTop=0),(s.has("window")||s.has("run")||s.has("grown"))&&this.#a(),s.has("node")&&this.#f()}),e.addEventListener("scroll",()=>this.#a()),
this.#u(),this.#S()}#t;#n=null;#e=null;#r;#i;#s=null;#l;#f(){let{node:e}=this.store.state;if(e===null)return;let n=e*this.#o,o=this.#t.height-We-this.#o;(n<this.
place.scrollTop||n>this.place.scrollTop+o)&&(this.place.scrollTop=n-o/2)}#u(){this.place.style.setProperty("--lanes",String(this.#c))}get#c(){return this.store.
state.run.nodes.length}get#o(){let e=(this.#t.height-We-2)/Math.max(this.#c,1);return Math.min(op,Math.max(np,e))}get#d(){return Math.floor(this.place.scrollTop/
this.#o)}#a(){let{recording:e,window:n}=this.store.state,[o,r]=n,i=Math.min(4e3,Math.max(1,Math.floor((this.#t.width-oe)/2))),s=Math.ceil(this.#t.height/this.#o)+
1;this.#l.style.height=`${Math.max(0,this.#o*this.#c+We-this.#t.height)}px`,this.#r.ask({recording:e,from:o,to:r,first:this.#d,count:Math.min(2e3,s),columns:i}),
this.#i.ask({recording:e,from:o,to:r,limit:rp})}#b(e){let[n,o]=this.store.state.window;return oe+(e-n)/(o-n)*(this.#t.width-oe)}#g(e){let[n,o]=this.store.state.
window;return n+(e-oe)/(this.#t.width-oe)*(o-n)}#v(e){return We+(e-this.#d+.5)*this.#o}#h(){return{width:this.#t.width,height:this.#t.height,lane:this.#o,first:this.#d,
x:e=>this.#b(e),middle:e=>this.#v(e)}}#_(){let e=this.#t.clear(),{width:n,height:o}=this.#t,{time:r,hover:i,run:s}=this.store.state,l=St();e.save(),e.beginPath(),
e.rect(oe,0,n-oe,o),e.clip();let a=this.#h(),{state:c}=this.store;fu(e,a,c),this.#n&&du(e,a,this.#n),this.#e&&pu(e,a,this.#e,c),mu(e,a,c);let h=Math.min(o,We+this.#o*
s.nodes.length);i!==null&&this.#p(e,i,l.faint,h),this.#p(e,r,l.accent,h),e.fillStyle=l.accent,e.beginPath();let p=this.#b(r);e.moveTo(p-5,0),e.lineTo(p+5,0),e.lineTo(
p,8),e.fill(),e.restore(),hu(e,a,c)}#p(e,n,o,r){e.strokeStyle=o,e.lineWidth=1.5,e.beginPath(),e.moveTo(this.#b(n),0),e.lineTo(this.#b(n),r),e.stroke()}#m(e,n){if(!this.#e?.
whole)return null;let o=null,r=ip;for(let i of this.#e.events){let s=Math.abs(this.#b(i[5])-e);s<=r&&Math.abs(this.#v(i[3])-n)<this.#o/2&&([o,r]=[i,s])}return o}#S(){
let e=this.#t.canvas,n=!1;e.addEventListener("pointerdown",r=>{if(r.button!==0)return;if(r.offsetX<oe){let s=this.#w(r.offsetY);this.store.set({node:s===this.store.
state.node?null:s});return}e.setPointerCapture(r.pointerId),n=!0,this.store.set({playing:!1});let i=this.#m(r.offsetX,r.offsetY);i?this.walk.visit(i[0]).catch(this.
walk.fail):this.walk.scrub(this.#g(r.offsetX))}),e.addEventListener("pointermove",r=>{this.#s={x:r.offsetX,y:r.offsetY},n&&r.movementX!==0&&this.walk.scrub(this.#g(
r.offsetX)),this.store.set({hover:r.offsetX<oe?null:this.#g(r.offsetX)}),this.#M(r)});let o=()=>{n=!1};e.addEventListener("pointerup",o),e.addEventListener("poi\
ntercancel",o),e.addEventListener("pointerleave",()=>{this.#s=null,this.tip.hidden=!0,this.store.set({hover:null})}),e.addEventListener("dblclick",()=>this.walk.
window([0,this.store.state.run.end])),e.addEventListener("wheel",r=>this.#x(r),{passive:!1})}#x(e){let n=this.#o*this.#c+We>this.#t.height+1,[o,r]=this.store.state.
window;if(Math.abs(e.deltaX)>Math.abs(e.deltaY)||e.shiftKey){let i=(e.deltaX||e.deltaY)/this.#t.width*(r-o);this.walk.window([o+i,r+i])}else{if(n&&!e.ctrlKey&&!e.
metaKey&&!e.altKey)return;this.walk.zoom(Math.exp(e.deltaY/400),this.#g(e.offsetX))}e.preventDefault()}#w(e){let n=this.#d+Math.floor((e-We)/this.#o);return e>We&&
n<this.#c?n:null}#M(e){let n=this.#s&&e.offsetX>oe?this.#y(e.offsetX,e.offsetY):"";this.tip.hidden=n==="",this.tip.textContent=n;let o=Math.min(e.clientX+14,innerWidth-
this.tip.offsetWidth-8);this.tip.style.transform=`translate(${o}px, ${e.clientY-this.tip.offsetHeight-12}px)`}#y(e,n){let{run:o}=this.store.state,r=y=>o.nodes[y]?.
id??y,i=this.#m(e,n);if(i){let[y,x,S,k,P,T]=i,D=S>=0?` from node ${r(S)}, ${dt(T-P)} on its way`:"";return`#${y} ${Rt(o.kinds[x]??"")}${D} \u2192 node ${r(k)}`}
let s=this.#w(n),l=this.#g(e),c=this.#n?.lanes.find(y=>y.node===s)?.stretches?.find(([y,x])=>l>=y&&l<x);if(!c||s===null)return"";let[h,p,d,b]=c,_=["idle","compu\
tes a gradient",b<0?"waits":`waits for node ${r(b)}`,"is down"][d];return`node ${r(s)} ${_}, ${dt(p-h)}`}};var xs=[{title:"Four nodes train one net",text:"Each circle is a node. It fills while the node computes a gradient. The dots are messages: parameters on their w\
ay to a neighbour.",about:".graph",begin:({store:t,player:e})=>{t.set({node:null,chain:[]}),t.state.playing||e.toggle()}},{title:"Who waits for whom?",text:"Nod\
e 2 is slow. Its neighbours cannot go on without its parameters: a dotted arrow leads from each node that waits to the one it waits for.",about:".graph",begin:({
walk:t})=>t.go("goto 24ms")},{title:"The same over time",text:"A lane for each node: blue computes, yellow waits. Drag in here to go through time, turn the whee\
l to zoom, click an event to go there.",about:".timeline",begin:({walk:t,store:e})=>t.window([0,Math.min(e.state.run.end,12*e.state.run.pace)])},{title:"Why?",text:"\
Every event knows its cause. This is the chain that led here: follow the line back, and you find out for whom node 0 has waited.",about:".aside",begin:async({walk:t})=>{
await t.go("goto 100ms"),await t.why()}},{title:"Inside a node",text:"Its parameters layer by layer, what it is sent, and what it makes of test pictures right n\
ow. Click any circle to look into it.",about:".aside",begin:({store:t})=>t.set({chain:[],node:2})},{title:"The whole run",text:"A curve of whatever was measured\
. Drag over a part of it to look closer; the lanes below follow.",about:".curve",begin:({store:t})=>t.set({node:null})},{title:"What if?",text:"Press f at any m\
oment, and a new run goes on from there, with a link that is slower, or without one of the nodes. Both are shown side by side. Press ? for all keys.",about:".as\
ide"}];function Xu({store:t,walk:e,player:n,end:o}){let{tour:r}=Pt(t,"tour"),i=r===null?void 0:xs[r];if(ce(()=>{if(!i)return;gr("toured","yes"),i.begin?.({store:t,
walk:e,player:n});let l=document.querySelector(i.about);return l?.classList.add("told-of"),()=>l?.classList.remove("told-of")},[r]),r===null||!i)return null;let s=r===
xs.length-1;return v("section",{class:`tour ${i.about===".aside"?"":"right"}`,role:"dialog","aria-label":"Tour","aria-live":"polite",children:[v("p",{class:"qui\
et",children:[r+1," of ",xs.length]}),v("h2",{children:i.title}),v("p",{children:i.text}),v("p",{children:[r>0&&v("button",{type:"button",onClick:()=>t.set({tour:r-
1}),children:"Back"})," ",v("button",{type:"button",class:"play",onClick:()=>s?o():t.set({tour:r+1}),children:s?"Done":"Next"})," ",!s&&v("button",{type:"button",
class:"plain",onClick:o,children:"Leave"})]})]})}var sp=250;function tc(t,e,n){let o=c=>c!==void 0&&t.metrics.includes(c)?c:void 0,{window:r,speed:i}=ar(t),{from:s,to:l}=n,a=s!==void 0&&l!==void 0&&l>s;return{
recording:e,run:t,following:t.state===1&&n.event===void 0,grouped:t.nodes.length>sp,event:Math.min(Math.max(n.event??0,t.first-1),t.first+t.events-1),time:0,playing:!1,
speed:i,window:a?[s,l]:r,node:n.node!==void 0&&n.node>=0&&n.node<t.nodes.length?n.node:null,chain:[],metric:o(n.metric)??ur(t),colour:o(n.colour)??"",moment:null,
problem:""}}function lp({window:t,node:e,metric:n,colour:o}){let[r,i]=t;return{from:r,to:i,metric:n,colour:o,...e===null?{}:{node:e}}}function we(t,e,n="div"){let o=document.
createElement(n);return o.className=t,e.append(o),o}async function ap(){Al();let t=ju(),e=()=>ct("recordings",{}),{recordings:n,can:o}=await e(),r=Math.min(Math.
max(t.recording??0,0),n.length-1),i=await ct("run",{recording:r}),s=new lr({recordings:n,can:o,grown:0,hover:null,arrows:!0,edges:"bytes",pinned:null,help:!1,forking:!1,
tour:null,...tc(i,r,t)}),l=new zr(s),a=new jr(s,l),c=new cr(s,l),h=async(W,U={})=>{try{s.set({playing:!1});let q=await ct("run",{recording:W});s.set({recordings:(await e()).
recordings,...tc(q,W,U)}),l.look()}catch(q){l.fail(q)}},p=null,d=async()=>{s.set({help:!1,playing:!1});try{let{recording:W}=await ct("tour",{});p=s.state.recording,
await h(W),s.set({tour:0})}catch(W){l.fail(W)}},b=()=>{s.set({tour:null}),p!==null&&h(p),p=null},_=document.body;document.title=`${i.name} \u2013 CaPS`;let y=we(
"top",_),x=we("stage",_,"main"),S=we("graph",x),k=we("keys-of-colours",S),P=we("aside",x,"aside"),T=we("middle",_),D=we("curve",_),C=we("curve-bar",D),V=we("plo\
t",D),R=we("timeline",_),O=we("tip",_),H=we("help",_);O.hidden=!0;let N,J=o.tour&&To("toured")===void 0;if(yn(v(Nl,{store:s,open:W=>void h(W),tour:J?()=>void d():
null}),y),yn(v(Dl,{store:s}),k),yn(v(Rl,{store:s,walk:l,player:a}),T),yn(v(gu,{store:s,walk:l,curve:()=>N}),C),yn(v(Jt,{children:[v(Vu,{store:s,tour:()=>void d()}),
v(bu,{store:s,open:async(W,U)=>{await h(W,lp(s.state)),await c.arrive(U)}}),v(Xu,{store:s,walk:l,player:a,end:b})]}),H),yn(v(Jt,{children:[v(Qu,{store:s,walk:l}),
v(vu,{store:s,walk:l}),v(Bu,{store:s,walk:l})]}),P),new Ur(S,s,l,a),new Kr(R,O,s,l),N=new Fr(V,s,l),Gu(s,l,a),Uu(s),i.events!==0){if(l.look(),i.name==="tour"&&To(
"toured")===void 0)return s.set({tour:0});t.event!==void 0?await l.go(t.event<i.first?"goto start":`goto ${t.event}`):!_r.matches&&!s.state.following&&a.toggle()}}
ap().catch(t=>{we("failed",document.body,"p").textContent=t.message});})();
