"use strict";(()=>{var Fe,P,on,ro,Z,en,sn,an,ht,Re,_e,ln,vt,gt,bt,oo,Ae={},Ie=[],io=/acit|ex(?:s|g|n|p|$)|rph|grid|ows|mnc|ntw|ine[ch]|zoo|^ord|itera/i,ze=Array.isArray;function Y(t,e){
for(var n in e)t[n]=e[n];return t}function yt(t){t&&t.parentNode&&t.parentNode.removeChild(t)}function so(t,e,n){var r,o,i,s={};for(i in e)i=="key"?r=e[i]:i=="r\
ef"?o=e[i]:s[i]=e[i];if(arguments.length>2&&(s.children=arguments.length>3?Fe.call(arguments,2):n),typeof t=="function"&&t.defaultProps!=null)for(i in t.defaultProps)
s[i]===void 0&&(s[i]=t.defaultProps[i]);return $e(t,s,r,o,null)}function $e(t,e,n,r,o){var i={type:t,props:e,key:n,ref:r,__k:null,__:null,__b:0,__e:null,__c:null,
constructor:void 0,__v:o??++on,__i:-1,__u:0};return o==null&&P.vnode!=null&&P.vnode(i),i}function I(t){return t.children}function Le(t,e){this.props=t,this.context=e}function re(t,e){if(e==null)return t.__?re(t.__,t.__i+1):null;for(var n;e<t.__k.length;e++)
if((n=t.__k[e])!=null&&n.__e!=null)return n.__e;return typeof t.type=="function"?re(t):null}function ao(t){if(t.__P&&t.__d){var e=t.__v,n=e.__e,r=[],o=[],i=Y({},
e);i.__v=e.__v+1,P.vnode&&P.vnode(i),_t(t.__P,i,e,t.__n,t.__P.namespaceURI,32&e.__u?[n]:null,r,n??re(e),!!(32&e.__u),o),i.__v=e.__v,i.__.__k[i.__i]=i,mn(r,i,o),
e.__e=e.__=null,i.__e!=n&&un(i)}}function un(t){if((t=t.__)!=null&&t.__c!=null)return t.__e=t.__c.base=null,t.__k.some(function(e){if(e!=null&&e.__e!=null)return t.
__e=t.__c.base=e.__e}),un(t)}function tn(t){(!t.__d&&(t.__d=!0)&&Z.push(t)&&!De.__r++||en!=P.debounceRendering)&&((en=P.debounceRendering)||sn)(De)}function De(){
try{for(var t,e=1;Z.length;)Z.length>e&&Z.sort(an),t=Z.shift(),e=Z.length,ao(t)}finally{Z.length=De.__r=0}}function cn(t,e,n,r,o,i,s,a,u,c,d){var m,p,f,g,b,h,y=r&&
r.__k||Ie,v=e.length;for(u=lo(n,e,y,u,v),m=0;m<v;m++)(f=n.__k[m])!=null&&(p=f.__i!=-1&&y[f.__i]||Ae,f.__i=m,h=_t(t,f,p,o,i,s,a,u,c,d),g=f.__e,f.ref&&p.ref!=f.ref&&
(p.ref&&wt(p.ref,null,f),d.push(f.ref,f.__c||g,f)),b==null&&g!=null&&(b=g),4&f.__u?(u=dn(f,u,t),p.__e&&(p.__e=null)):typeof f.type=="function"&&h!==void 0?u=h:g&&
(u=g.nextSibling),f.__u&=-7);return n.__e=b,u}function lo(t,e,n,r,o){var i,s,a,u,c,d=n.length,m=d,p=0;for(t.__k=new Array(o),i=0;i<o;i++)(s=e[i])!=null&&typeof s!=
"boolean"&&typeof s!="function"?(typeof s=="string"||typeof s=="number"||typeof s=="bigint"||s.constructor==String?s=t.__k[i]=$e(null,s,null,null,null):ze(s)?s=
t.__k[i]=$e(I,{children:s},null,null,null):s.constructor===void 0&&s.__b>0?s=t.__k[i]=$e(s.type,s.props,s.key,s.ref?s.ref:null,s.__v):t.__k[i]=s,u=i+p,s.__=t,s.
__b=t.__b+1,a=null,(c=s.__i=uo(s,n,u,m))!=-1&&(m--,(a=n[c])&&(a.__u|=2)),a==null||a.__v==null?(c==-1&&(o>d?p--:o<d&&p++),typeof s.type!="function"&&(s.__u|=4)):
c!=u&&(c==u-1?p--:c==u+1?p++:(c>u?p--:p++,s.__u|=4))):t.__k[i]=null;if(m)for(i=0;i<d;i++)(a=n[i])!=null&&(2&a.__u)==0&&(a.__e==r&&(r=re(a)),hn(a,a));return r}function dn(t,e,n){
var r,o;if(typeof t.type=="function"){for(r=t.__k,o=0;r&&o<r.length;o++)r[o]&&(r[o].__=t,e=dn(r[o],e,n));return e}t.__e!=e&&(e&&t.type&&!e.parentNode&&(e=re(t)),
e=n.insertBefore(t.__e,e||null));do e=e&&e.nextSibling;while(e!=null&&e.nodeType==8);return e}function uo(t,e,n,r){var o,i,s,a=t.key,u=t.type,c=e[n],d=c!=null&&(2&c.__u)==0;if(c===null&&a==null||d&&a==c.key&&u==c.type)return n;if(r>(d?1:0)){for(o=n-1,i=n+
1;o>=0||i<e.length;)if((c=e[s=o>=0?o--:i++])!=null&&(2&c.__u)==0&&a==c.key&&u==c.type)return s}return-1}function nn(t,e,n){e[0]=="-"?t.setProperty(e,n??""):t[e]=
n==null?"":typeof n!="number"||io.test(e)?n:n+"px"}function Ne(t,e,n,r,o){var i,s;e:if(e=="style")if(typeof n=="string")t.style.cssText=n;else{if(typeof r=="str\
ing"&&(t.style.cssText=r=""),r)for(e in r)n&&e in n||nn(t.style,e,"");if(n)for(e in n)r&&n[e]==r[e]||nn(t.style,e,n[e])}else if(e[0]=="o"&&e[1]=="n")i=e!=(e=e.replace(
ln,"$1")),s=e.toLowerCase(),e=s in t||e=="onFocusOut"||e=="onFocusIn"?s.slice(2):e.slice(2),t.l||(t.l={}),t.l[e+i]=n,n?r?n[_e]=r[_e]:(n[_e]=vt,t.addEventListener(
e,i?bt:gt,i)):t.removeEventListener(e,i?bt:gt,i);else{if(o=="http://www.w3.org/2000/svg")e=e.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(e!="width"&&
e!="height"&&e!="href"&&e!="list"&&e!="form"&&e!="tabIndex"&&e!="download"&&e!="rowSpan"&&e!="colSpan"&&e!="role"&&e!="popover"&&e in t)try{t[e]=n??"";break e}catch{}
typeof n=="function"||(n==null||n===!1&&e[4]!="-"?t.removeAttribute(e):t.setAttribute(e,e=="popover"&&n==1?"":n))}}function rn(t){return function(e){if(this.l){
var n=this.l[e.type+t];if(e[Re]==null)e[Re]=vt++;else if(e[Re]<n[_e])return;return n(P.event?P.event(e):e)}}}function _t(t,e,n,r,o,i,s,a,u,c){var d,m,p,f,g,b,h,
y,v,w,_,x,C,$,k,T,L=e.type;if(e.constructor!==void 0)return null;128&n.__u&&(u=!!(32&n.__u),i=[a=e.__e=n.__e]),(d=P.__b)&&d(e);e:if(typeof L=="function"){m=s.length;
try{if(v=e.props,w=L.prototype&&L.prototype.render,_=(d=L.contextType)&&r[d.__c],x=d?_?_.props.value:d.__:r,n.__c?y=(p=e.__c=n.__c).__=p.__E:(w?e.__c=p=new L(v,
x):(e.__c=p=new Le(v,x),p.constructor=L,p.render=po),_&&_.sub(p),p.state||(p.state={}),p.__n=r,f=p.__d=!0,p.__h=[],p._sb=[]),w&&p.__s==null&&(p.__s=p.state),w&&
L.getDerivedStateFromProps!=null&&(p.__s==p.state&&(p.__s=Y({},p.__s)),Y(p.__s,L.getDerivedStateFromProps(v,p.__s))),g=p.props,b=p.state,p.__v=e,f)w&&L.getDerivedStateFromProps==
null&&p.componentWillMount!=null&&p.componentWillMount(),w&&p.componentDidMount!=null&&p.__h.push(p.componentDidMount);else{if(w&&L.getDerivedStateFromProps==null&&
v!==g&&p.componentWillReceiveProps!=null&&p.componentWillReceiveProps(v,x),e.__v==n.__v||!p.__e&&p.shouldComponentUpdate!=null&&p.shouldComponentUpdate(v,p.__s,
x)===!1){e.__v!=n.__v&&(p.props=v,p.state=p.__s,p.__d=!1),e.__e=n.__e,e.__k=n.__k,e.__k.some(function(A){A&&(A.__=e)}),Ie.push.apply(p.__h,p._sb),p._sb=[],p.__h.
length&&s.push(p),a=re(n);break e}p.componentWillUpdate!=null&&p.componentWillUpdate(v,p.__s,x),w&&p.componentDidUpdate!=null&&p.__h.push(function(){p.componentDidUpdate(
g,b,h)})}if(p.context=x,p.props=v,p.__P=t,p.__e=!1,C=P.__r,$=0,w)p.state=p.__s,p.__d=!1,C&&C(e),d=p.render(p.props,p.state,p.context),Ie.push.apply(p.__h,p._sb),
p._sb=[];else do p.__d=!1,C&&C(e),d=p.render(p.props,p.state,p.context),p.state=p.__s;while(p.__d&&++$<25);p.state=p.__s,p.getChildContext!=null&&(r=Y(Y({},r),p.
getChildContext())),w&&!f&&p.getSnapshotBeforeUpdate!=null&&(h=p.getSnapshotBeforeUpdate(g,b)),k=d!=null&&d.type===I&&d.key==null?fn(d.props.children):d,a=cn(t,
ze(k)?k:[k],e,n,r,o,i,s,a,u,c),p.base=e.__e,e.__u&=-161,p.__h.length&&s.push(p),y&&(p.__E=p.__=null)}catch(A){if(s.length=m,e.__v=null,u||i!=null){if(A.then){for(e.
__u|=u?160:128;a&&a.nodeType==8&&a.nextSibling;)a=a.nextSibling;i!=null&&(i[i.indexOf(a)]=null),e.__e=a}else if(i!=null)for(T=i.length;T--;)yt(i[T])}else e.__e=
n.__e;e.__k==null&&(e.__k=n.__k||[]),A.then||pn(e),P.__e(A,e,n)}}else i==null&&e.__v==n.__v?(e.__k=n.__k,e.__e=n.__e):a=e.__e=co(n.__e,e,n,r,o,i,s,u,c);return(d=
P.diffed)&&d(e),128&e.__u?void 0:a}function pn(t){t&&(t.__c&&(t.__c.__e=!0),t.__k&&t.__k.some(pn))}function mn(t,e,n){for(var r=0;r<n.length;r++)wt(n[r],n[++r],
n[++r]);P.__c&&P.__c(e,t),t.some(function(o){try{t=o.__h,o.__h=[],t.some(function(i){i.call(o)})}catch(i){P.__e(i,o.__v)}})}function fn(t){return typeof t!="obj\
ect"||t==null||t.__b>0?t:ze(t)?t.map(fn):t.constructor!==void 0?null:Y({},t)}function co(t,e,n,r,o,i,s,a,u){var c,d,m,p,f,g,b,h=n.props||Ae,y=e.props,v=e.type;if(v==
"svg"?o="http://www.w3.org/2000/svg":v=="math"?o="http://www.w3.org/1998/Math/MathML":o||(o="http://www.w3.org/1999/xhtml"),i!=null){for(c=0;c<i.length;c++)if((f=
i[c])&&"setAttribute"in f==!!v&&(v?f.localName==v:f.nodeType==3)){t=f,i[c]=null;break}}if(t==null){if(v==null)return document.createTextNode(y);t=document.createElementNS(
o,v,y.is&&y),a&&(P.__m&&P.__m(e,i),a=!1),i=null}if(v==null)h===y||a&&t.data==y||(t.data=y);else{if(i=v=="textarea"&&y.defaultValue!=null?null:i&&Fe.call(t.childNodes),
!a&&i!=null)for(h={},c=0;c<t.attributes.length;c++)h[(f=t.attributes[c]).name]=f.value;for(c in h)f=h[c],c=="dangerouslySetInnerHTML"?m=f:c=="children"||c in y||
c=="value"&&"defaultValue"in y||c=="checked"&&"defaultChecked"in y||Ne(t,c,null,f,o);for(c in y)f=y[c],c=="children"?p=f:c=="dangerouslySetInnerHTML"?d=f:c=="va\
lue"?g=f:c=="checked"?b=f:a&&typeof f!="function"||h[c]===f||Ne(t,c,f,h[c],o);if(d)a||m&&(d.__html==m.__html||d.__html==t.innerHTML)||(t.innerHTML=d.__html),e.__k=
[];else if(m&&(t.innerHTML=""),cn(e.type=="template"?t.content:t,ze(p)?p:[p],e,n,r,v=="foreignObject"?"http://www.w3.org/1999/xhtml":o,i,s,i?i[0]:n.__k&&re(n,0),
a,u),i!=null)for(c=i.length;c--;)yt(i[c]);a&&v!="textarea"||(c="value",v=="progress"&&g==null?t.removeAttribute("value"):g!=null&&(g!==t[c]||v=="progress"&&!g||
v=="option"&&g!=h[c])&&Ne(t,c,g,h[c],o),c="checked",b!=null&&b!=t[c]&&Ne(t,c,b,h[c],o))}return t}function wt(t,e,n){try{if(typeof t=="function"){var r=typeof t.
__u=="function";r&&t.__u(),r&&e==null||(t.__u=t(e))}else t.current=e}catch(o){P.__e(o,n)}}function hn(t,e,n){var r,o;if(P.unmount&&P.unmount(t),(r=t.ref)&&(r.current&&
r.current!=t.__e||wt(r,null,e)),(r=t.__c)!=null){if(r.componentWillUnmount)try{r.componentWillUnmount()}catch(i){P.__e(i,e)}r.base=r.__P=r.__n=null}if(r=t.__k)for(o=
0;o<r.length;o++)r[o]&&hn(r[o],e,n||typeof t.type!="function");n||yt(t.__e),t.__c=t.__=t.__e=void 0}function po(t,e,n){return this.constructor(t,n)}function oe(t,e,n){
var r,o,i,s;e==document&&(e=document.documentElement),P.__&&P.__(t,e),o=(r=typeof n=="function")?null:n&&n.__k||e.__k,i=[],s=[],_t(e,t=(!r&&n||e).__k=so(I,null,
[t]),o||Ae,Ae,e.namespaceURI,!r&&n?[n]:o?null:e.firstChild?Fe.call(e.childNodes):null,i,!r&&n?n:o?o.__e:e.firstChild,r,s),mn(i,t,s),t.props.children=null}Fe=Ie.slice,P={__e:function(t,e,n,r){for(var o,i,s;e=e.__;)if((o=e.__c)&&!o.__)try{if((i=o.constructor)&&i.getDerivedStateFromError!=null&&(o.setState(i.getDerivedStateFromError(
t)),s=o.__d),o.componentDidCatch!=null&&(o.componentDidCatch(t,r||{}),s=o.__d),s)return o.__E=o}catch(a){t=a}throw t}},on=0,ro=function(t){return t!=null&&t.constructor===
void 0},Le.prototype.setState=function(t,e){var n;n=this.__s!=null&&this.__s!=this.state?this.__s:this.__s=Y({},this.state),typeof t=="function"&&(t=t(Y({},n),this.
props)),t&&Y(n,t),t!=null&&this.__v&&(e&&this._sb.push(e),tn(this))},Le.prototype.forceUpdate=function(t){this.__v&&(this.__e=!0,t&&this.__h.push(t),tn(this))},
Le.prototype.render=I,Z=[],sn=typeof Promise=="function"?Promise.prototype.then.bind(Promise.resolve()):setTimeout,an=function(t,e){return t.__v.__b-e.__v.__b},
De.__r=0,ht=Math.random().toString(8),Re="__d"+ht,_e="__a"+ht,ln=/(PointerCapture)$|Capture$/i,vt=0,gt=rn(!1),bt=rn(!0),oo=0;var mo=new URLSearchParams(location.search).get("token")??"",xt=class extends Error{};async function M(t,e){let n;try{n=await fetch(`/api/1/${t}`,{method:"POST",
headers:{authorization:`Bearer ${mo}`},body:JSON.stringify(e)})}catch{throw new xt("Cannot reach the server. Restart caps_runtime view.")}if(n.ok)return await n.
json();let r=await n.text(),o=r.trim();try{o=JSON.parse(r).error}catch{}throw new Error(o)}var U=class{constructor(e,n,r){this.view=e;this.onResponse=n;this.onError=
r}#e=!1;#n;request(e){this.#n=e,this.#e||this.#t()}async#t(){for(this.#e=!0;this.#n;){let e=this.#n;this.#n=void 0;try{let n=await M(this.view,e);this.onResponse(
n,e)}catch(n){this.onError(n)}}this.#e=!1}};var fo=12,ho=1.5;function Oe(t){let e=t.pace*fo,r=t.state===2&&t.end<2*e?t.end*1.02:e;return{window:[Math.floor(-t.pace/4),Math.max(Math.ceil(r),1e3)],speed:t.pace/
ho}}function we({metrics:t,ended:e}){let n=(...o)=>o.find(i=>t.includes(i))??[],r=[n("loss","train_loss","steps"),e?.status==="diverged"?n("norm","test_loss"):n(
"test_acc","val_acc","test_loss","val_loss","norm")].flat();return r.length>0?r:t.slice(0,2)}var He=class{constructor(e){this.state=e}#e=new Set;set(e){let n=new Set;
for(let r of Object.keys(e))this.state[r]!==e[r]&&n.add(r);if(n.size!==0){this.state={...this.state,...e};for(let r of[...this.#e])r(n)}}subscribe(e){return this.#e.
add(e),()=>this.#e.delete(e)}redraw(e,n){let r=!1,o=()=>{r||(r=!0,requestAnimationFrame(()=>{r=!1,n()}))};return this.subscribe(i=>{e.some(s=>i.has(s))&&o()}),o(),
o}};var gn={reading:250,growing:1500};function We(t){let{run:e,following:n}=t.state;t.set({following:!n&&e.state===1,playing:!1})}var Ve=class{constructor(e,n){this.
store=e;this.cursor=n;this.#n=e.state.run.state===0,e.subscribe(r=>{r.has("run")&&this.#t()}),this.#t(),e.state.following&&this.#r()}#e=!1;#n;async seekWhenAvailable(e){
let{recording:n}=this.store.state,r=()=>{let{run:o}=this.store.state;return o.first+o.events>e||o.state===2};for(;this.store.state.recording===n&&!r();)await new Promise(
o=>setTimeout(o,100));this.store.state.recording===n&&await this.cursor.go(`goto ${e}`)}#t(){let{state:e}=this.store.state.run;this.#e||e===2||(this.#e=!0,setTimeout(
()=>{this.#i().catch(this.cursor.onError).finally(()=>{this.#e=!1,this.#t()})},e===0?gn.reading:gn.growing))}async#i(){let{recording:e,run:n}=this.store.state,r=await M(
"growth",{recording:e}),i=r.state===2||r.edition!==n.edition?await M("run",{recording:e}):null,{state:s}=this.store;if(s.recording!==e||s.run!==n)return;let a=s.
metrics.join()===we(n).join();if(i)this.store.set({run:i,revision:s.revision+1});else{let c=n.events===0&&r.events>0,d=r.events===n.events&&r.end===n.end;Object.
assign(n,r),c&&this.store.set(Oe(n)),d||this.store.set({revision:s.revision+1})}let u=we(i??n);a&&u.join()!==s.metrics.join()&&this.store.set({metrics:u}),this.#n&&
r.state!==0&&(this.#n=!1,s.event===this.cursor.start&&!s.playing&&r.state===1&&this.store.set({following:!0})),this.store.state.following&&this.#r()}#r(){let{run:e,
window:n,following:r}=this.store.state,o=n[1]-n[0];this.cursor.scrub(e.end),this.store.set({following:r&&e.state!==2}),(e.end>n[1]-o/10||e.end<n[0])&&this.cursor.
window([e.end-o*.85,e.end+o*.15])}};var pe,D,kt,bn,Ue=0,Cn=[],F=P,vn=F.__b,yn=F.__r,_n=F.diffed,wn=F.__c,xn=F.unmount,kn=F.__;function je(t,e){F.__h&&F.__h(D,t,Ue||e),Ue=0;var n=D.__H||(D.__H={__:[],
__h:[]});return t>=n.__.length&&n.__.push({}),n.__[t]}function S(t){return Ue=1,qe(Tn,t)}function qe(t,e,n){var r=je(pe++,2);if(r.t=t,!r.__c&&(r.__=[n?n(e):Tn(void 0,
e),function(a){var u=r.__N?r.__N[0]:r.__[0],c=r.t(u,a);u!==c&&(r.__N=[c,r.__[1]],r.__c.setState({}))}],r.__c=D,!D.__f)){var o=function(a,u,c){if(!r.__c.__H)return!0;
var d=!1,m=r.__c.props!==a;if(r.__c.__H.__.some(function(f){if(f.__N){d=!0;var g=f.__[0];f.__=f.__N,f.__N=void 0,g!==f.__[0]&&(m=!0)}}),i){var p=i.call(this,a,u,
c);return d?p||m:p}return!d||m};D.__f=!0;var i=D.shouldComponentUpdate,s=D.componentWillUpdate;D.componentWillUpdate=function(a,u,c){if(this.__e){var d=i;i=void 0,
o(a,u,c),i=d}s&&s.call(this,a,u,c)},D.shouldComponentUpdate=o}return r.__N||r.__}function z(t,e){var n=je(pe++,3);!F.__s&&Mt(n.__H,e)&&(n.__=t,n.u=e,D.__H.__h.push(
n))}function Mn(t,e){var n=je(pe++,4);!F.__s&&Mt(n.__H,e)&&(n.__=t,n.u=e,D.__h.push(n))}function J(t){return Ue=5,Ct(function(){return{current:t}},[])}function Ct(t,e){var n=je(pe++,7);return Mt(n.__H,e)&&(n.__=t(),n.__H=e,n.__h=t),n.__}function go(){for(var t;t=Cn.shift();){var e=t.__H;if(t.__P&&e)try{e.__h.some(Be),e.__h.some(St),e.__h=[]}catch(n){e.__h=[],F.__e(n,t.__v)}}}F.__b=function(t){D=
null,vn&&vn(t)},F.__=function(t,e){t&&e.__k&&e.__k.__m&&(t.__m=e.__k.__m),kn&&kn(t,e)},F.__r=function(t){yn&&yn(t),pe=0;var e=(D=t.__c).__H;e&&(kt===D?(e.__h=[],
D.__h=[],e.__.some(function(n){n.__N&&(n.__=n.__N),n.u=n.__N=void 0})):(e.__h.some(Be),e.__h.some(St),e.__h=[],pe=0)),kt=D},F.diffed=function(t){_n&&_n(t);var e=t.
__c;e&&e.__H&&(e.__H.__h.length&&(Cn.push(e)!==1&&bn===F.requestAnimationFrame||((bn=F.requestAnimationFrame)||bo)(go)),e.__H.__.some(function(n){n.u&&(n.__H=n.
u,n.u=void 0)})),kt=D=null},F.__c=function(t,e){e.some(function(n){try{n.__h.some(Be),n.__h=n.__h.filter(function(r){return!r.__||St(r)})}catch(r){e.some(function(o){
o.__h&&(o.__h=[])}),e=[],F.__e(r,n.__v)}}),wn&&wn(t,e)},F.unmount=function(t){xn&&xn(t);var e,n=t.__c;n&&n.__H&&(n.__H.__.some(function(r){try{Be(r)}catch(o){e=
o}}),n.__H=void 0,e&&F.__e(e,n.__v))};var Sn=typeof requestAnimationFrame=="function";function bo(t){var e,n=function(){clearTimeout(r),Sn&&cancelAnimationFrame(
e),setTimeout(t)},r=setTimeout(n,35);Sn&&(e=requestAnimationFrame(n))}function Be(t){var e=D,n=t.__c;typeof n=="function"&&(t.__c=void 0,n()),D=e}function St(t){
var e=D;t.__c=t.__(),D=e}function Mt(t,e){return!t||t.length!==e.length||e.some(function(n,r){return n!==t[r]})}function Tn(t,e){return typeof e=="function"?e(t):
e}function Ge(t,e){document.cookie=`caps_${t}=${e}; max-age=31536000; samesite=strict`}function xe(t){let e=`caps_${t}=`;return document.cookie.split("; ").find(n=>n.
startsWith(e))?.slice(e.length)}function se(t,e){let n=0;for(let r=0;r<e;++r)Pn.has(t.kinds[r]??"")||++n;return Pn.has(t.kinds[e]??"")?-1:n%6}var Pn=new Set(["start","stop","gradient_ready","t\
imer","crash","down","proposal","view"]),Tt,En=[];function vo(){let t=getComputedStyle(document.documentElement),e=n=>t.getPropertyValue(`--${n}`).trim();return{
text:e("text"),muted:e("muted"),faint:e("faint"),line:e("line"),edge:e("edge"),background:e("background"),accent:e("accent"),computing:e("computing"),waiting:e(
"waiting"),idle:e("idle"),down:e("down"),kinds:[1,2,3,4,5,6].map(n=>e(`kind-${n}`)),series:[1,2,3,4,5,6,7,8].map(n=>e(`series-${n}`)),font:t.fontFamily}}function N(){
return Tt??=vo(),Tt}function me(t){En.push(t)}function Nn(){Tt=void 0;for(let t of En)t()}matchMedia("(prefers-color-scheme: dark)").addEventListener("change",Nn);
function Xe(){let t=document.documentElement,e=getComputedStyle(t).colorScheme==="dark";t.dataset.theme=e?"light":"dark",Ge("theme",t.dataset.theme),Nn()}function Rn(){
let t=xe("theme");t&&(document.documentElement.dataset.theme=t)}var $n=matchMedia("(prefers-reduced-motion: reduce)"),Ke=[[0,34,78],[50,65,109],[87,93,109],[112,
113,115],[138,134,120],[165,156,116],[195,179,105],[225,204,85],[254,232,56]];function ke(t){let e=Math.min(Math.max(t,0),1)*(Ke.length-1),n=Math.min(Math.floor(
e),Ke.length-2),r=Ke[n],o=Ke[n+1];return`rgb(${r.map((s,a)=>Math.round(s+(o[a]-s)*(e-n))).join(",")})`}function R(t,...e){let[,n]=qe(o=>o+1,0),r=t.state;return z(()=>(t.state!==r&&n(0),t.subscribe(o=>e.some(i=>o.has(i))&&n(0))),[t]),t.state}function Ln(){let[,t]=qe(
e=>e+1,0);z(()=>me(()=>t(0)),[])}function An(t){let[e,n]=S({width:0,height:0});return Mn(()=>{let r=t.current,o=new ResizeObserver(()=>n({width:r.clientWidth,height:r.
clientHeight}));return o.observe(r),()=>o.disconnect()},[]),e}function Se(t,e,n){let[r,o]=S({result:null,error:""});return z(()=>{let i=!0;if(!n)return;let s=setTimeout(
()=>{M("command",{recording:t,event:e,line:n}).then(a=>i&&o({result:a,error:""}),a=>i&&o({result:null,error:a.message}))},80);return()=>{i=!1,clearTimeout(s)}},
[t,e,n]),n?r:{result:null,error:""}}function Ye(t,e){let{recording:n,event:r,playing:o}=R(t,"recording","event","playing"),[i,s]=S(r);return!o&&i!==r&&s(r),Se(n,
o?i:r,e)}function Je(t,e,n){let{recording:r,event:o,playing:i}=R(t,"recording","event","playing","pinned"),[s,a]=S({response:null,error:""});return z(()=>{if(i)
return;let u=!0,c=setTimeout(()=>{let{first:d,nodes:m}=t.state.run;n(t.state,o<d?d+m.length-1:o).then(p=>u&&a({response:p,error:""}),p=>u&&a({response:null,error:p.
message}))},80);return()=>{u=!1,clearTimeout(c)}},[r,o,i,e]),s}var yo=[["s",1e9],["ms",1e6],["\xB5s",1e3],["ns",1]];function Pt(t){return yo.find(([,e])=>Math.abs(t)>=e)??["ns",1]}function E(t,e=0){let[n,r]=Pt(t),o=e>0?Math.
min(6,Math.max(0,Math.ceil(Math.log10(r/e)))):-1,i=t/r,s=o<0?String(Number(i.toPrecision(4))):i.toFixed(o);return t===0?"0":`${s} ${n}`}function O(t){if(t==null)
return"\u2013";if(Number.isInteger(t)&&Math.abs(t)<1e6)return String(t);let e=Math.abs(t);return e>=1e6||e<.001&&e>0?t.toExponential(2).replace("e+","e"):String(
Number(t.toPrecision(4)))}function fe(t){for(let[e,n]of[["TB",1e12],["GB",1e9],["MB",1e6],["kB",1e3]])if(t>=n)return`${(t/n).toPrecision(3)} ${e}`;return`${t} B`}
function H(t){return t.replaceAll("_"," ")}function ae({role:t,id:e}){return`${t==="parameter_server"?"server":"node"} ${e}`}function Qe(t){if(t.kind==="gradien\
t_ready")return"computed a gradient";if(t.kind==="start")return"started";if(t.kind==="stop")return"stopped";if(t.kind==="crash"||t.kind==="down")return"went dow\
n";if(t.kind==="timer")return"handled a timer";let e=t.kind.endsWith("s")?H(t.kind):`a ${H(t.kind)}`,n=t.source>=0&&t.source!==t.destination;return`received ${e}${n?
` from node ${t.source}`:""}`}function In(t){let{protocol:e,model:n,data:r}=t.scenario,o=new Map;for(let a of t.nodes)o.set(a.role,(o.get(a.role)??0)+1);let i=[
...o].map(([a,u])=>`${u} ${H(a)}${u===1?"":"s"}`).join(", "),s=[e&&H(e),n&&`${H(n)}${r?` on ${H(r)}`:""}`];return[i,...s,`${t.clock} clock`,E(t.end)].filter(Boolean).
join(" \xB7 ")}function K(t,e){let n=t[e];return n?t.filter(o=>o.name===n.name).length===1?n.name:n.file.split("/").at(-2)??n.file:""}var ee=7;function Ze(t){let e=Math.floor(Math.log10(t));return[1,2,5,10].map(n=>+`${n}e${e}`).find(n=>n>=t*(1-1e-9))}function Et(t,e,n){let r=Math.ceil(t/n-1e-9),
o=Math.floor(e/n+1e-9)-r+1;return Array.from({length:o},(i,s)=>Number(((r+s)*n).toPrecision(15)))}function Nt(t){return Math.max(0,Math.ceil(-Math.log10(t)-1e-9))}
function et(t,e,n){let[r,o]=Pt(e),i=c=>Ze(Math.max(1,(e-t)*c/Math.max(n,c))),s=(c,d)=>c===0?"0":`${(c/o).toFixed(Nt(d/o))} ${r}`,a=s(e,i(56)).length*ee,u=i(Math.
max(56,a+16,n/14));return Et(Math.max(t,0),e,u).map(c=>({value:c,label:s(c,u)}))}function X(t){let e=Number.POSITIVE_INFINITY,n=Number.NEGATIVE_INFINITY;for(let r of t)r!==null&&(e=Math.min(e,r),n=Math.max(n,r));return[e,n]}var Rt=t=>t.filter(
e=>e!==0).map(Math.abs);function zn(t){let e=Float64Array.from(Rt(t)).sort(),[n=1,r=1,o=1]=[0,e.length>>2,-1].map(i=>e.at(i));return o>100*r||o>1e6*n}function Hn(t,e,n){
let r=Math.max(2,Math.floor(n)),[o,i]=X(t);if(!e||o===0&&i===0)return Dn(t,r);if(o<=0)return _o(t,r);if(i>=10*o)return Fn(o,i,r);let s=Dn(t,r).ticks.filter(a=>a.
value>0);return s.length<2?Fn(o,i,r):tt(s,Math.log10,o)}function tt(t,e,n=Number.POSITIVE_INFINITY){let[r,o]=X(t.map(a=>a.value)),i=e(Math.min(r,n)),s=e(o)-i;return{
ticks:t,position:a=>(e(a)-i)/s}}var On=t=>t>=.001&&t<1e6,Vn=t=>t.toExponential().replace("e+","e").replace(/e0$/,"");function Wn(t,e,n){let r=Math.floor(t/n+1e-5),
o=Math.max(Math.ceil(e/n-1e-5),r+1);return Et(r*n,o*n,n)}function Dn(t,e){let[n,r]=X(t),o=Math.max(-n,r);r-n<=o*1e-6&&([n,r]=o===0?[0,1]:[Math.min(n,0),Math.max(
r,0)]);let i=t.every(Number.isInteger)?1:0,s=Ze(Math.max(i,(r-n)/e)),a=o===0||On(o),u=Wn(n,r,s).map(c=>({value:c,label:a?c.toFixed(Nt(s)):Vn(c)}));return tt(u,c=>c)}
function Bn(t){let e=Rt(t).every(On);return t.map(n=>({value:n,label:e?String(n):Vn(n)}))}function Un(t,e,n){let[r,o]=[Math.log10(t),Math.log10(e)];return Wn(r,
o,Ze(Math.max(1,(o-r)/n)))}function Fn(t,e,n){let r=3*Math.log10(e/t)<n?[1,2,5]:[1],o=Un(t,e,n).flatMap(s=>r.map(a=>+`${a}e${s}`)),i=o.filter((s,a)=>(o[a+1]??1/0)>
t&&(o[a-1]??0)<e);return tt(Bn(i.length>1?i:o),Math.log10)}function _o(t,e){let[n,r]=X(t),o=n<0&&r>0?2:1,[i,s]=X(Rt(t)),a=Un(i,s,Math.max(1,e/o-1)),[u=0,c=1]=a,
d=(m,p)=>a.filter((f,g)=>(g===0?0:10**(a[g-1]??0))<p).map(f=>m*+`1e${f}`);return tt(Bn([...d(-1,-n).reverse(),0,...d(1,r)]),m=>m&&Math.sign(m)*(Math.log10(Math.
abs(m))+c-2*u))}var wo=0;function l(t,e,n,r,o,i){e||(e={});var s,a,u=e;if("ref"in u)for(a in u={},e)a=="ref"?s=e[a]:u[a]=e[a];var c={type:t,props:u,key:n,ref:s,__k:null,__:null,__b:0,__e:null,
__c:null,constructor:void 0,__v:--wo,__i:-1,__u:0,__source:o,__self:i};if(typeof t=="function"&&(s=t.defaultProps))for(a in s)u[a]===void 0&&(u[a]=s[a]);return P.
vnode&&P.vnode(c),c}function te({label:t,close:e,children:n}){return l("div",{class:"backdrop",onClick:e,children:l("div",{role:"dialog","aria-modal":"true","aria-label":t,onClick:r=>r.
stopPropagation(),onKeyDown:r=>{r.key==="Escape"&&(r.stopPropagation(),e())},children:n})})}function jn({ended:t}){let[e,n]=S(!1);if(!t?.status)return null;let{status:r,text:o,warnings:i=[]}=t,s=i.length;if(r==="ok"&&s===0)return null;let a=()=>n(!1);return l(
I,{children:[l("button",{type:"button",class:"run-status",onClick:()=>n(!0),children:[r,s>0&&`, ${s} ${s===1?"warning":"warnings"}`]}),e&&l(te,{label:"Run statu\
s",close:a,children:[l("h2",{children:["Status: ",r]}),l("ul",{class:"run-warnings",children:[o&&l("li",{children:o}),i.map(u=>l("li",{children:u}))]}),l("butto\
n",{type:"button",ref:u=>u?.focus(),onClick:a,children:"Close"})]})]})}function xo(t){return t.problem?t.problem:t.state===0?`Loading: ${t.events} events so far\u2026`:t.state===1?"":t.ended?t.ended.text:"Incomplete recording: the \
run did not finish."}function Gn({store:t,open:e,tour:n}){let{run:r,recordings:o,recording:i,error:s,tour:a}=R(t,"run","revision","recording","recordings","erro\
r","help","tour"),u=s||xo(r);return l("header",{children:[o.length>1?l("select",{"aria-label":"Recording",value:i,onChange:c=>e(Number(c.currentTarget.value)),children:o.
map((c,d)=>l("option",{value:d,title:c.file,children:K(o,d)}))}):l("h1",{title:r.file,children:r.name}),l("p",{class:"muted",children:In(r)}),r.scenario.target_note&&
l("p",{class:"muted",title:r.scenario.target_note,children:r.scenario.target_note}),u&&l("p",{class:"status",role:"status",title:u,children:u}),l(jn,{ended:r.ended}),
n&&a===null&&l("button",{type:"button",class:"start-tour",onClick:n,children:"Take a one-minute tour"}),l("button",{type:"button",title:"Time per node and busie\
st links (b)",onClick:()=>t.set({breakdown:!0}),children:"Time breakdown"}),l("button",{type:"button",class:"plain","aria-label":"Toggle dark mode",title:"Toggl\
e dark mode",onClick:Xe,children:"\u25D0"}),l("button",{type:"button",class:"plain","aria-label":"Help",title:"Help (?)",onClick:()=>t.set({help:!t.state.help}),
children:"?"})]})}var ko=1.5;function Ce(t,e){let{speed:n,run:r}=t.state,o=n*ko**e;t.set({speed:Math.min(Math.max(o,r.pace/1e3),Math.max(r.end,1))})}function Kn({
store:t,cursor:e,player:n}){let{playing:r,speed:o,run:i,following:s}=R(t,"playing","speed","run","revision","following"),a=(u,c,d,m="plain")=>l("button",{type:"\
button",class:m,"aria-label":u,title:u,onClick:d,children:c});return l("div",{class:"playback",role:"toolbar","aria-label":"Playback",children:[a("Previous roun\
d (shift \u2190)","\xAB",()=>void e.go("back round")),a("Previous event (\u2190)","\u2039",()=>void e.go("back")),l("button",{type:"button",class:"play",title:"\
space",disabled:i.events===0,onClick:()=>n.toggle(),children:r?"Pause":"Play"}),a("Next event (\u2192)","\u203A",()=>void e.go("step")),a("Next round (shift \u2192)",
"\xBB",()=>void e.go("step round")),l("span",{class:"speed",children:[a("Slower (,)","\u2212",()=>Ce(t,-1)),l("output",{"aria-label":"Speed",children:[E(Number(
o.toPrecision(2))),"/s"]}),a("Faster (.)","+",()=>Ce(t,1))]}),l("span",{class:"space"}),i.state===1&&l("button",{type:"button",class:"live","aria-pressed":s,title:"\
Follow the live run (l)",onClick:()=>We(t),children:"live"}),l(So,{store:t})]})}function So({store:t}){let{time:e,run:n}=R(t,"time","run","revision");return l("\
output",{class:"clock","aria-label":"Run time",children:[E(e,n.pace/10)," ",l("span",{class:"muted",children:["/ ",E(n.end)]})]})}var qn=16;function Xn({store:t}){
let{colorMetric:e,run:n,moment:r,edges:o,grouped:i}=R(t,"colorMetric","run","revision","moment","edges","grouped"),[s,a]=X(r?.values??[]),u=n.kinds.map((d,m)=>[
d,se(n,m)]).filter(([,d])=>d>=0).slice(0,6),c=d=>{let m=n.nodes.findIndex(p=>p.id===d);m>=0&&t.set({node:m})};return l("div",{class:"legend",children:[l("select",
{"aria-label":"Node color",value:e,onChange:d=>t.set({colorMetric:d.currentTarget.value}),children:[l("option",{value:"",children:"activity"}),n.metrics.map(d=>l(
"option",{value:d,children:H(d)}))]}),e?l("span",{class:"scale",children:[Number.isFinite(s)?O(s):"no value yet"," ",l("i",{class:"ramp"})," ",Number.isFinite(a)?
O(a):""]}):["computing","waiting","idle","down"].map(d=>l("span",{children:[l("i",{class:d})," ",d]})),u.map(([d,m])=>l("span",{children:[l("i",{class:`message \
kind-${m+1}`})," ",H(d)]})),l("select",{"aria-label":"Edge width",value:o,onChange:d=>t.set({edges:d.currentTarget.value}),children:[l("option",{value:"bytes",children:"\
edges by bytes"}),l("option",{value:"latency",children:"edges by latency"})]}),n.nodes.length>qn&&l("label",{children:[l("input",{type:"checkbox",checked:i,onChange:d=>t.
set({grouped:d.currentTarget.checked})})," ","group nodes"]}),n.nodes.length>qn&&l("input",{type:"number","aria-label":"Find a node",placeholder:"find node",onInput:d=>c(
d.currentTarget.valueAsNumber)})]})}var Yn=["compute","transfer","latency","waiting","offline"],Co=6,Jn=t=>`${(100*t).toFixed(1)}%`;function Mo({overview:t,nodes:e}){let n=Math.max(...t.map(r=>r.total));
return l(I,{children:[l("p",{class:"presets",children:Yn.map(r=>l("span",{children:[l("i",{class:`part-${r}`})," ",r]}))}),l("table",{"aria-label":"Time per nod\
e",children:t.map(r=>l("tr",{children:[l("td",{children:r.name}),l("td",{class:"stack",children:Yn.filter(o=>r[o]>0).map(o=>l("span",{class:`part-${o}`,style:{width:`${100*
r[o]/n}%`},title:`${o}: ${E(1e9*r[o])} (${Jn(r[o]/r.total)})`}))}),l("td",{class:"number",children:E(1e9*r.total)})]}))}),t.length<=e.length&&l("p",{class:"mute\
d",children:"Shows only the busiest and the most idle nodes."})]})}function To({links:t}){return l("table",{"aria-label":"Busiest links",children:[l("tr",{children:[
l("th",{children:"link"}),["Mbit/s","traffic","utilization"].map(e=>l("th",{class:"number",children:e}))]}),t.slice(0,Co).map(e=>l("tr",{children:[l("td",{children:e.
name}),l("td",{class:"number",children:O(8*e.capacity/1e6)}),l("td",{class:"number",children:fe(Math.round(e.bytes))}),l("td",{class:"number",children:Jn(e.utilization)})]}))]})}
function Po({recording:t}){let[e,n]=S(null);return z(()=>{M("breakdown",{recording:t}).then(n,n)},[]),e===null?l("p",{class:"muted",children:"Analyzing\u2026"}):
e instanceof Error?l("p",{class:"error",children:e.message}):l(I,{children:[e.findings.map(r=>l("p",{children:r})),e.overview.length>0&&l(Mo,{...e}),e.links.length>
0&&l(To,{...e}),e.notes.map(r=>l("p",{class:"muted",children:r}))]})}function Qn({store:t}){let{breakdown:e,recording:n}=R(t,"breakdown","recording");if(!e)return null;
let r=()=>t.set({breakdown:!1});return l(te,{label:"Time breakdown",close:r,children:l("div",{class:"breakdown",children:[l("h2",{children:"Time breakdown"}),l(
Po,{recording:n},n),l("button",{type:"button",autofocus:!0,onClick:r,children:"Close"})]})})}var Eo=8,No=6,Ro=1e3;function nt({recordings:t,recording:e}){let n=o=>t[o]?.name==="tour",r=t[e]?.fork?.parent;return[...t.keys()].filter(o=>o!==e&&n(o)===n(e)).
sort((o,i)=>+(i===r)-+(o===r)).slice(0,No-1)}function $t(t,e){return he(nt(t).indexOf(e)+1)}function he(t){let{series:e}=N();return e[t%e.length]??""}function rt({
run:t},e){return e.recordings.length===1&&t.nodes.length<=Eo}function Zn(t,e){return e.recordings.flatMap(n=>t[n]?.fork?.time??[])}function er(t,e){let n=nt(t).
filter(i=>!e.includes(i)),[r,o]=S({});return z(()=>{let i=!0,s=async u=>{let c=await M("growth",{recording:u});i&&(o(d=>({...d,[u]:c})),c.state!==2&&setTimeout(
a,Ro,u))},a=u=>void s(u).catch(()=>{});return n.forEach(a),()=>{i=!1}},[n.join()]),{recordings:[t.recording,...n],end:Math.max(1,t.run.end,...n.map(i=>r[i]?.end??
0)),revision:[t.revision,...n.map(i=>r[i]?.events)].join()}}function Lt(t,{end:e}){return{metric:t,from:0,to:e,columns:700}}function tr(t,e,n){let[r,o]=S({}),i=Ct(
()=>t.recordings.map((a,u)=>{let c=d=>o(m=>({...m,[n]:{...m[n],[u]:d}}));return new U("curves",c,()=>c(null))}),[n,t.recordings.length]),s=rt(t,e)?[]:[t.node??0];
return z(()=>{for(let a of e.recordings)i[a]?.request({recording:a,nodes:s,...Lt(n,e)})},[i,JSON.stringify([e,s])]),r[n]??{}}function $o(t){let e=null;return t.
map(n=>n===null?null:(e=e===null?n:.9*e+.1*n,e))}function nr(t,e,n,r){let{run:o,node:i,recordings:s}=t,a=r?$o:d=>d,u=d=>{let m=o.nodes[d??-1];return m?ae(m):"al\
l"},c={lines:[],band:null,nonFinite:[]};for(let d of[...e.recordings].reverse()){let m=n[d];if(!m)continue;let{times:p,spread:f}=m,g=$t(t,d),b=m.curves.find(v=>i!==
null&&v.node===i),h=v=>c.lines.push({...v,times:p,values:a(v.values)});if(rt(t,e)){for(let v of[...m.curves].reverse())h({label:u(v.node),color:he(v.node??0),emphasis:b?
v===b?"strong":"faint":"normal",values:v.values});for(let[v,w]of m.non_finite)c.nonFinite.push({time:v,color:he(w??0)});continue}let y=b?u(i):"median";h({label:e.
recordings.length>1?`${K(s,d)}, ${y}`:y,color:g,emphasis:"strong",values:b?.values??f.middle}),d===t.recording&&(c.band={color:g,times:p,low:a(f.low),high:a(f.high)});
for(let v of new Set(m.non_finite.map(([w])=>w)))c.nonFinite.push({time:v,color:g})}return c}function rr(t,e){let n=e.curves.map(o=>o.node===null?"all":`node ${t.nodes[o.node]?.id}`),r=e.times.map((o,i)=>[o/1e9,...e.curves.map(s=>s.values[i]??"")].join(
","));return[["seconds",...n].join(","),...r,""].join(`
`)}function or(t){let e=t.cloneNode(!0),n=16,r=t.height.baseVal.value;for(let o of t.querySelectorAll("title")){let i=document.createElementNS(e.namespaceURI,"t\
ext");i.textContent=o.textContent,i.setAttribute("x","16"),i.setAttribute("y",String(r+=n));let s=o.parentElement?.getAttribute("stroke");s&&i.setAttribute("fil\
l",s),e.append(i)}for(let o of[e,e.querySelector("rect")])o?.setAttribute("height",String(r+n));return new XMLSerializer().serializeToString(e)}function At(t,e,n){
let r=document.createElement("a");r.href=URL.createObjectURL(new Blob([t],{type:e})),r.download=n,r.click(),setTimeout(()=>URL.revokeObjectURL(r.href),1e3)}function Lo({store:t,cursor:e,other:n}){let{recording:r,recordings:o,run:i}=t.state,[s,a]=S(null);z(()=>{let d=!0;return a(null),i.state===2&&M("apart",{recording:r,
other:n}).then(m=>d&&a(m)).catch(()=>{}),()=>{d=!1}},[i,n]);let u=i.first+2*i.nodes.length;if(!s||s.event!==null&&s.event<u)return null;let c=K(o,n);return s.event===
null?l("span",{children:["identical to ",c]}):s.time===null?l("span",{children:["ends before ",c]}):l("button",{type:"button",class:"link",title:`Go to the firs\
t event that differs from ${c}`,onClick:()=>void e.go(`goto ${s.event}`),children:["first difference at ",E(s.time)]})}function Ao({store:t,cursor:e}){let{recording:n,
recordings:r}=t.state,o=r[n]?.fork;if(!o)return null;let i=o.settings.join(", ");return l("span",{class:"branch-point",title:i,children:[l("button",{type:"butto\
n",class:"link",title:`Go to event ${o.event}, the last one shared with the parent`,onClick:()=>void e.go(`goto ${o.event}`),children:["forked at ",E(o.time)]}),
o.parent===null&&" (parent not found)",i&&`: ${i}`]})}function ir({store:t,cursor:e,overlay:n,hidden:r,setHidden:o}){let{state:i}=t,{run:s,node:a,recording:u,recordings:c}=i,
d=nt(i),m=g=>l("i",{style:{background:g}}),p=g=>o(r.includes(g)?r.filter(b=>b!==g):[...r,g]),f=a===null?void 0:s.nodes[a];return l("div",{class:"chart-legend",children:[
n.recordings.length>1&&l("span",{children:[m(he(0))," ",K(c,u)]}),d.map(g=>l("button",{type:"button",class:r.includes(g)?"off":"",title:`Show or hide ${c[g]?.file}`,
onClick:()=>p(g),children:[m($t(i,g))," ",K(c,g),g===c[u]?.fork?.parent&&" (parent)"]})),rt(i,n)?s.nodes.map((g,b)=>l("button",{type:"button","aria-current":b===
a,onClick:()=>t.set({node:b===a?null:b}),children:[m(he(b))," ",ae(g)]})):l("span",{children:[f?ae(f):"median"," and range of all nodes"]}),l(Ao,{store:t,cursor:e}),
d[0]!==void 0&&l(Lo,{store:t,cursor:e,other:d[0]})]})}var Io=22,Do=25;function sr({lines:t,band:e}){return[...t.map(n=>n.values),e?.low??[],e?.high??[]].flat().filter(n=>n!==null)}function ar({width:t,height:e},n,r,o){
let[i,s]=[16,e-22],a=Math.min(8,(s-i)/Io),u=Hn(n.length>0?n:[0],r,a),d=Math.max(5,...u.ticks.map(m=>m.label.length))*ee+14;return{width:t,height:e,left:d,right:t-
24,top:i,bottom:s,end:o,scale:u}}function It({left:t,right:e,end:n},r){return t+Math.min(Math.max(r,0),n)/n*(e-t)}function lr({frame:t,series:e,branches:n,title:r,
svg:o}){let{width:i,height:s,left:a,right:u,top:c,bottom:d,end:m,scale:p}=t,f=N(),g=_=>It(t,_),b=_=>d-p.position(_)*(d-c),h=(_,x)=>x.flatMap((C,$)=>C===null?[]:
`${g(_[$]??0).toFixed(1)} ${b(C).toFixed(1)}`),y=({label:_,color:x,emphasis:C,times:$,values:k})=>{let T=h($,k);return l("g",{stroke:x,opacity:C==="faint"?.3:1,
children:[l("title",{children:_}),l("path",{class:"line",d:T.length>0?`M${T.join("L")}`:"","stroke-width":C==="strong"?1.6:1.2}),T.length<Do&&l("path",{d:T.map(
L=>`M${L}h0`).join(""),"stroke-width":5})]})},{band:v}=e,w=(_,x)=>!n.slice(0,x).some(C=>Math.abs(g(C)-g(_))<30);return l("svg",{ref:o,width:i,height:s,role:"img",
"font-family":f.font,"font-size":11,fill:f.muted,children:[l("title",{children:r}),l("rect",{width:i,height:s,fill:f.background}),l("g",{class:"y-axis","text-an\
chor":"end",children:p.ticks.map(({value:_,label:x})=>[l("path",{d:`M${a} ${b(_)}H${u}`,stroke:f.line}),l("text",{x:a-8,y:b(_)+4,children:x})])}),l("g",{class:"\
x-axis","text-anchor":"middle",children:et(0,m,u-a).map(({value:_,label:x})=>[l("path",{d:`M${g(_)} ${d}v4`,stroke:f.faint}),l("text",{x:Math.min(g(_),i-x.length*
ee/2),y:d+17,children:x})])}),v&&v.times.length>0&&l("path",{d:`M${[...h(v.times,v.high),...h(v.times,v.low).reverse()].join("L")}Z`,fill:v.color,opacity:.2}),l(
"g",{fill:"none","stroke-linejoin":"round","stroke-linecap":"round",children:[e.lines.map(y),e.nonFinite.map(({time:_,color:x})=>l("path",{class:"non-finite",d:`\
M${g(_)} 3l5 9h-10z`,fill:x}))]}),n.map((_,x)=>l("g",{class:"branch",children:[l("path",{d:`M${g(_)} ${c-3}V${d}`,stroke:f.text,"stroke-dasharray":"4 3"}),w(_,x)&&
l("text",{x:g(_),y:10,"text-anchor":"middle",fill:f.text,children:"fork"})]}))]})}var Fo=4;function zo({times:t,values:e},n){let r=null,o=Number.POSITIVE_INFINITY;return e.forEach((i,s)=>{let a=Math.abs((t[s]??0)-n);i!==null&&a<o&&([r,o]=[i,a])}),
r}function ur({store:t,cursor:e,frame:n,lines:r}){let{time:o,window:i,hover:s}=R(t,"time","window","hover"),[a,u]=S(null),[c,d]=S(!1),{left:m,right:p,top:f,bottom:g,
end:b}=n,h=_=>It(n,_)-m,y=_=>Math.min(Math.max(_.offsetX/(p-m),0),1)*b,v=(_,x)=>({left:h(Math.min(_,x)),width:Math.max(2,Math.abs(h(x)-h(_)))}),w=_=>{if(a===null)
return;let x=y(_);if(u(null),Math.abs(h(x)-h(a))>=Fo)return e.window([Math.min(x,a),Math.max(x,a)]);t.set({playing:!1}),e.scrub(x),e.show(x)};return l("div",{class:"\
plot-area",style:{left:m,top:f,width:p-m,height:g-f},onPointerDown:_=>{_.button===0&&(_.currentTarget.setPointerCapture(_.pointerId),u(y(_)))},onPointerMove:_=>{
d(!0),t.set({hover:y(_)})},onPointerUp:w,onPointerCancel:()=>u(null),onPointerLeave:()=>{d(!1),t.set({hover:null})},children:[(i[0]>0||i[1]<b)&&l("div",{class:"\
window",style:v(...i)}),a!==null&&l("div",{class:"selection",style:v(a,s??a)}),s!==null&&l("div",{class:"hover",style:{left:h(s)}}),l("div",{class:"playhead",style:{
translate:`${h(o)}px`}}),c&&s!==null&&a===null&&l("div",{class:"readout",style:s>b/2?{left:4}:{right:4},children:[l("span",{children:E(s)}),l("span",{}),[...r].
reverse().map(_=>[l("span",{children:[l("i",{style:{background:_.color}})," ",_.label]}),l("span",{class:"number",children:O(zo(_,s))})])]})]})}function cr({store:t,cursor:e}){let n=R(t,"run","revision","recordings","metrics","node","expanded");Ln();let{run:r,metrics:o,expanded:i}=n,[s,a]=S(!1),[u,c]=S(
[]),d=er(n,u),m=r.metrics.filter(p=>!o.includes(p));return l(I,{children:[l("div",{class:"chart-toolbar",children:[l("select",{"aria-label":"Add a metric",value:"",
disabled:m.length===0,onChange:p=>t.set({metrics:[p.currentTarget.value,...o]}),children:[l("option",{value:"",hidden:!0,children:"Add a metric"}),m.map(p=>l("o\
ption",{value:p,children:H(p)}))]}),l("span",{class:"space"}),l("button",{type:"button",class:"plain","aria-pressed":s,onClick:()=>a(!s),children:"smooth"}),l("\
button",{type:"button",class:"plain",title:"Give the charts the whole window (c)","aria-pressed":i,onClick:()=>t.set({expanded:!i}),children:"expand"})]}),l(ir,
{store:t,cursor:e,overlay:d,hidden:u,setHidden:c}),l("div",{class:"chart-list",children:o.map(p=>l(Ho,{store:t,cursor:e,overlay:d,metric:p,smooth:s},p))})]})}function Ho({
store:t,cursor:e,overlay:n,metric:r,smooth:o}){let{state:i}=t,{run:s,recording:a,recordings:u,metrics:c}=i,d=J(null),m=J(null),p=An(d),[f,g]=S(null),b=tr(i,n,r),
h=nr(i,n,b,o),y=sr(h),v=f??zn(y),w=ar(p,y,v,n.end),_=y.length+h.nonFinite.length===0,x=b[a]?.non_finite[0],C=`${s.name}-${r}`,$=(...A)=>t.set({metrics:c.flatMap(
de=>de===r?A:de)}),k=()=>M("curves",{recording:a,...Lt(r,n)}).then(A=>At(rr(s,A),"text/csv",`${C}.csv`)).catch(e.onError),T=()=>m.current&&At(or(m.current),"ima\
ge/svg+xml",`${C}.svg`),L=(A,de,G)=>l("button",{type:"button",class:"plain",title:de,onClick:G,children:A});return l("section",{class:"chart","aria-label":r,children:[
l("div",{class:"chart-toolbar",children:[l("select",{"aria-label":"Metric",value:r,onChange:A=>$(A.currentTarget.value),children:[...new Set([...s.metrics,r])].
filter(A=>A===r||!c.includes(A)).map(A=>l("option",{value:A,children:H(A)}))}),x&&l("button",{type:"button",class:"link error",title:`Go to the first NaN or inf\
inity, at ${E(x[0])}`,onClick:()=>void e.go(`goto ${x[2]}`),children:"\u25B2 NaN or inf"}),l("span",{class:"space"}),l("button",{type:"button",class:"plain",title:"\
Logarithmic y axis","aria-pressed":v,onClick:()=>g(!v),children:"log"}),L("CSV","Export the data",k),L("SVG","Export the chart",T),L("\xD7","Remove the chart",()=>$())]}),
l("div",{class:"plot",ref:d,children:[_&&a in b&&l("p",{children:"No data for this metric."}),!_&&p.width>0&&l(I,{children:[l(lr,{frame:w,series:h,svg:m,branches:Zn(
u,n),title:`${H(r)}, ${s.name}`}),l(ur,{store:t,cursor:e,frame:w,lines:h.lines})]})]})]})}var ot=class{constructor(e){this.store=e;this.#e=new U("moment",(n,r)=>{let{playing:o,event:i,time:s}=this.store.state,a="time"in r;this.store.set({moment:n}),a&&
(o||s===r.time)?this.store.set({event:n.event??this.start}):!a&&i!==(n.event??this.start)&&this.refresh()},this.onError),e.subscribe(n=>{n.has("colorMetric")&&this.
refresh()})}#e;#n=!1;#t=Promise.resolve();get start(){return this.store.state.run.first-1}onError=e=>{this.store.set({error:e instanceof Error?e.message:String(
e),playing:!1})};refresh(){let{recording:e,event:n,colorMetric:r}=this.store.state;this.#e.request({recording:e,event:n>=this.store.state.run.first?n:-1,metric:r})}scrub(e){
let{recording:n,run:r,colorMetric:o}=this.store.state,i=Math.round(Math.min(Math.max(e,0),r.end));this.store.set({time:i,following:!1}),this.#e.request({recording:n,
time:i,metric:o})}follow(e){let{recording:n,colorMetric:r}=this.store.state;this.store.set({time:e}),this.#e.request({recording:n,time:Math.floor(e),metric:r})}async visit(e){
await this.command(e<=this.start?"goto start":`goto ${e}`)}command(e){let n=this.#t.then(()=>this.#i(e));return this.#t=n.then(()=>{},()=>{}),n}async#i(e){let{recording:n,
event:r,run:o}=this.store.state;this.#n=!0;try{let i=await M("command",{recording:n,event:r,line:e}),s=i.answer.event;return(i.position!==r||s?.sequence===r)&&this.#r(
i,o),i}finally{this.#n=!1}}async go(e){if(!this.#n)try{let n=await this.command(e);n.answer.note?this.store.set({error:n.answer.note}):this.store.set({error:""})}catch(n){
this.onError(n)}}#r(e,n){let r=e.answer.event?.time??0;this.store.set({event:e.position,time:r,playing:!1,following:!1}),this.show(e.position<n.first?0:r),this.
refresh()}show(e){let[n,r]=this.store.state.window;if(e>=n&&e<=r)return;let o=r-n;this.window([e-o/4,e+o*3/4])}window([e,n]){let{end:r}=this.store.state.run,o=r/
50,i=Math.min(Math.max(n-e,1e3),r+2*o),s=Math.min(Math.max(e,-o),r+o-i);this.store.set({window:[Math.floor(s),Math.ceil(s+i)]})}zoom(e,n=this.store.state.time){
let[r,o]=this.store.state.window;this.window([n-(n-r)*e,n+(o-n)*e])}async why(e=this.store.state.event){let{recording:n,run:r}=this.store.state;if(e===null||e<r.
first)return this.store.set({chain:[]});try{let o=await M("command",{recording:n,event:e,line:`why ${e} 200`}),i=o.answer.chain.map(s=>s.sequence);this.store.set(
{chain:i}),ne.set(e,o.answer.chain)}catch(o){this.onError(o)}}},ne=new Map;function dr({store:t,cursor:e}){let{recording:n,event:r,run:o,playing:i,chain:s,capabilities:a,pinned:u}=R(t,"recording","event","run","playing","chain","revisi\
on","pinned"),{result:c,error:d}=Se(n,r,i||o.events===0?"":"where");if(o.events===0)return l("section",{children:l("p",{class:"muted",children:o.state===2?`This\
 recording contains only metrics (recording.level = "${o.level}").`:"No events yet. Events of a multi-process run appear when it finishes."})});if(i)return l(Oo,
{store:t});let m=c?.answer.event;if(r<o.first||c&&!m)return l("section",{children:[l("h2",{children:"Start"}),l("p",{class:"muted",children:["Press ",l("kbd",{children:"\
space"})," to play or ",l("kbd",{children:"\u2192"})," to step to the first event. Press ",l("kbd",{children:"/"})," to search."]}),o.ended?.text&&l("p",{class:"\
note outcome",children:o.ended.text}),["diverged","degraded"].includes(o.ended?.status??"")&&l("p",{class:"muted",children:["Enter ",l("kbd",{children:"diagnose"}),
" below to find the cause."]})]});if(d)return l("p",{class:"error",children:d});if(!m)return null;let p=c?.answer.notes??[],f=s.at(-1)===r,g=u?.recording===n&&u.
event===r;return l("section",{"aria-live":"polite",children:[l("h2",{children:["Node ",m.destination," ",Qe(m)]}),l("p",{class:"muted",children:["event ",m.sequence,
" of ",o.events," \xB7 ",E(m.time)]}),l(Vo,{event:m}),p.map(b=>l("p",{class:"note",children:b.text})),l("button",{type:"button",class:f?"on":"","aria-pressed":f,
onClick:()=>void e.why(f?null:r),children:["Causes ",l("kbd",{children:"w"})]})," ",a.fork&&l("button",{type:"button",onClick:()=>t.set({forking:!0}),children:[
"Fork ",l("kbd",{children:"f"})]})," ",l("button",{type:"button","aria-pressed":g,title:"Pin this event as a baseline for comparisons (p)",onClick:()=>Ft(t),children:"\
Pin"}),s.length>0&&l(Wo,{store:t,cursor:e})]})}function Ft(t){let{pinned:e,recording:n,event:r}=t.state,o=e?.recording===n&&e.event===r;t.set({pinned:o?null:{recording:n,
event:r}})}function Oo({store:t}){let{moment:e,run:n}=R(t,"moment"),r=o=>e?.nodes.filter(i=>i[0]===o).length??0;return l("section",{children:[l("h2",{children:E(
e?.time??0,n.pace/10)}),l("p",{class:"muted",children:["event ",e?.event??0," of ",n.events]}),l("dl",{children:[l("dt",{children:"computing"}),l("dd",{children:r(
1)}),l("dt",{children:"waiting"}),l("dd",{children:r(2)}),l("dt",{children:"idle"}),l("dd",{children:r(0)}),l("dt",{children:"down"}),l("dd",{children:r(3)})]})]})}
function Vo({event:t}){let e=t.source>=0&&t.source!==t.destination,n=[["latency",e&&t.sent!==null?E(t.time-t.sent):null],["compute time",!e&&t.kind==="gradient_\
ready"&&t.sent!==null?E(t.time-t.sent):null],["size",e&&t.bytes>0?fe(t.bytes):null],["staleness",t.staleness===null?null:String(t.staleness)],["loss",t.loss===null?
null:O(t.loss)],["gradient norm",t.norm===null?null:O(t.norm)],["local step",String(t.node_step)]];return l("dl",{children:n.map(([r,o])=>o!==null&&[l("dt",{children:r}),
l("dd",{children:o})])})}var Dt=30;function Wo({store:t,cursor:e}){let{chain:n,event:r}=t.state,o=n.at(-1),i=ne.get(o)??[];return l("ol",{class:"chain","aria-la\
bel":"causes, latest first",children:[i.slice(-Dt).reverse().map(s=>l("li",{children:l("button",{type:"button",class:"row","aria-current":s.sequence===r,onClick:()=>void e.
go(`goto ${s.sequence}`),children:[l("span",{class:"time",children:E(s.time)}),l("span",{children:[s.source>=0&&s.source!==s.destination?`${s.source} \u2192 ${s.
destination}`:s.destination," ",H(s.kind)]})]})})),i.length>Dt&&l("li",{class:"muted",children:["and ",i.length-Dt," earlier events"]})]})}function Bo({run:t,node:e,time:n}){let r=a=>t.nodes[a??0]?.id??0,o=r(e??0),i=t.edges.find(([a])=>a===(e??0)),s=Math.ceil(n/1e6)+1;return[{name:"20% message loss",
setting:"link.message_loss=0.2"},{name:"20 ms latency on all links",setting:'link.latency="20ms"'},...i?[{name:"50 ms latency on one link",setting:`edge=[{from=${r(
i[0])}, to=${r(i[1])}, latency="50ms"}]`}]:[],{name:`node ${o} is four times slower`,setting:`node=[{id=${o}, slowdown=4}]`},{name:`node ${o} crashes`,setting:`\
fault=[{node=${o}, at="${s}ms"}]`},{name:"different learning rate",setting:"optimizer.lr=0.01"}]}function pr({store:t,open:e}){let{forking:n}=R(t,"forking"),[r,
o]=S(""),[i,s]=S(""),[a,u]=S(!1);if(!n)return null;let{recording:c,event:d,time:m}=t.state,p=()=>t.set({forking:!1}),f=async()=>{let g=r.split(`
`).map(b=>b.trim()).filter(Boolean);u(!0),s("");try{let h=await M("fork",{recording:c,event:d,settings:g});p(),await e(h.recording,d)}catch(b){s(b.message)}u(!1)};
return l(te,{label:"Fork",close:p,children:[l("h2",{children:"Fork this run"}),l("p",{children:["Start a new run from event ",d,", at ",E(m),", with these scena\
rio overrides:"]}),l("textarea",{"aria-label":"Overrides, one per line",rows:4,autofocus:!0,spellcheck:!1,placeholder:"link.message_loss=0.2",value:r,onInput:g=>o(
g.currentTarget.value)}),l("p",{class:"presets",children:Bo(t.state).map(({name:g,setting:b})=>l("button",{type:"button",class:"link",title:b,onClick:()=>o(r?`${r}\

${b}`:b),children:g}))}),i&&l("p",{class:"error",children:i}),l("button",{type:"button",class:"play",disabled:a||!r.trim(),onClick:()=>void f(),children:a?"Star\
ting\u2026":"Run"})," ",l("button",{type:"button",onClick:p,children:"Cancel"})]})}var le=class{canvas=document.createElement("canvas");width=0;height=0;#e;constructor(e,n){e.append(this.canvas),this.#e=this.canvas.getContext("2d"),new ResizeObserver(
()=>{this.width=e.clientWidth,this.height=e.clientHeight,n()}).observe(e),me(n)}clear(){let e=devicePixelRatio,n=Math.round(this.width*e),r=Math.round(this.height*
e);return(this.canvas.width!==n||this.canvas.height!==r)&&(this.canvas.width=n,this.canvas.height=r),this.#e.setTransform(e,0,0,e,0,0),this.#e.clearRect(0,0,this.
width,this.height),this.#e}};function Uo(t){let e=+this._x.call(null,t),n=+this._y.call(null,t);return fr(this.cover(e,n),e,n,t)}function fr(t,e,n,r){if(isNaN(e)||isNaN(n))return t;var o,i=t.
_root,s={data:r},a=t._x0,u=t._y0,c=t._x1,d=t._y1,m,p,f,g,b,h,y,v;if(!i)return t._root=s,t;for(;i.length;)if((b=e>=(m=(a+c)/2))?a=m:c=m,(h=n>=(p=(u+d)/2))?u=p:d=
p,o=i,!(i=i[y=h<<1|b]))return o[y]=s,t;if(f=+t._x.call(null,i.data),g=+t._y.call(null,i.data),e===f&&n===g)return s.next=i,o?o[y]=s:t._root=s,t;do o=o?o[y]=new Array(
4):t._root=new Array(4),(b=e>=(m=(a+c)/2))?a=m:c=m,(h=n>=(p=(u+d)/2))?u=p:d=p;while((y=h<<1|b)===(v=(g>=p)<<1|f>=m));return o[v]=i,o[y]=s,t}function jo(t){Array.
isArray(t)||(t=Array.from(t));let e=t.length,n=new Float64Array(e),r=new Float64Array(e),o=1/0,i=o,s=-o,a=s;for(let u=0,c,d,m;u<e;++u){if(isNaN(d=+this._x.call(
null,c=t[u]))||isNaN(m=+this._y.call(null,c))){n[u]=NaN;continue}n[u]=d,r[u]=m,d<o&&(o=d),d>s&&(s=d),m<i&&(i=m),m>a&&(a=m)}if(o>s||i>a)return this;this.cover(o,
i).cover(s,a);for(let u=0;u<e;++u)fr(this,n[u],r[u],t[u]);return this}function qo(t,e){if(isNaN(t=+t)||isNaN(e=+e))return this;var n=this._x0,r=this._y0,o=this.
_x1,i=this._y1;if(isNaN(n))o=(n=Math.floor(t))+1,i=(r=Math.floor(e))+1;else{for(var s=o-n||1,a=this._root,u,c;n>t||t>=o||r>e||e>=i;)switch(c=(e<r)<<1|t<n,u=new Array(
4),u[c]=a,a=u,s*=2,c){case 0:o=n+s,i=r+s;break;case 1:n=o-s,i=r+s;break;case 2:o=n+s,r=i-s;break;case 3:n=o-s,r=i-s;break}this._root&&this._root.length&&(this._root=
a)}return this._x0=n,this._y0=r,this._x1=o,this._y1=i,this}function Go(){var t=[];return this.visit(function(e){if(!e.length)do t.push(e.data);while(e=e.next)}),
t}function Ko(t){return arguments.length?this.cover(+t[0][0],+t[0][1]).cover(+t[1][0],+t[1][1]):isNaN(this._x0)?void 0:[[this._x0,this._y0],[this._x1,this._y1]]}
function V(t,e,n,r,o){this.node=t,this.x0=e,this.y0=n,this.x1=r,this.y1=o}function Xo(t,e,n){var r,o=this._x0,i=this._y0,s,a,u,c,d=this._x1,m=this._y1,p=[],f=this.
_root,g,b;for(f&&p.push(new V(f,o,i,d,m)),n==null?n=1/0:(o=t-n,i=e-n,d=t+n,m=e+n,n*=n);g=p.pop();)if(!(!(f=g.node)||(s=g.x0)>d||(a=g.y0)>m||(u=g.x1)<o||(c=g.y1)<
i))if(f.length){var h=(s+u)/2,y=(a+c)/2;p.push(new V(f[3],h,y,u,c),new V(f[2],s,y,h,c),new V(f[1],h,a,u,y),new V(f[0],s,a,h,y)),(b=(e>=y)<<1|t>=h)&&(g=p[p.length-
1],p[p.length-1]=p[p.length-1-b],p[p.length-1-b]=g)}else{var v=t-+this._x.call(null,f.data),w=e-+this._y.call(null,f.data),_=v*v+w*w;if(_<n){var x=Math.sqrt(n=_);
o=t-x,i=e-x,d=t+x,m=e+x,r=f.data}}return r}function Yo(t){if(isNaN(d=+this._x.call(null,t))||isNaN(m=+this._y.call(null,t)))return this;var e,n=this._root,r,o,i,
s=this._x0,a=this._y0,u=this._x1,c=this._y1,d,m,p,f,g,b,h,y;if(!n)return this;if(n.length)for(;;){if((g=d>=(p=(s+u)/2))?s=p:u=p,(b=m>=(f=(a+c)/2))?a=f:c=f,e=n,!(n=
n[h=b<<1|g]))return this;if(!n.length)break;(e[h+1&3]||e[h+2&3]||e[h+3&3])&&(r=e,y=h)}for(;n.data!==t;)if(o=n,!(n=n.next))return this;return(i=n.next)&&delete n.
next,o?(i?o.next=i:delete o.next,this):e?(i?e[h]=i:delete e[h],(n=e[0]||e[1]||e[2]||e[3])&&n===(e[3]||e[2]||e[1]||e[0])&&!n.length&&(r?r[y]=n:this._root=n),this):
(this._root=i,this)}function Jo(t){for(var e=0,n=t.length;e<n;++e)this.remove(t[e]);return this}function Qo(){return this._root}function Zo(){var t=0;return this.
visit(function(e){if(!e.length)do++t;while(e=e.next)}),t}function ei(t){var e=[],n,r=this._root,o,i,s,a,u;for(r&&e.push(new V(r,this._x0,this._y0,this._x1,this.
_y1));n=e.pop();)if(!t(r=n.node,i=n.x0,s=n.y0,a=n.x1,u=n.y1)&&r.length){var c=(i+a)/2,d=(s+u)/2;(o=r[3])&&e.push(new V(o,c,d,a,u)),(o=r[2])&&e.push(new V(o,i,d,
c,u)),(o=r[1])&&e.push(new V(o,c,s,a,d)),(o=r[0])&&e.push(new V(o,i,s,c,d))}return this}function ti(t){var e=[],n=[],r;for(this._root&&e.push(new V(this._root,this.
_x0,this._y0,this._x1,this._y1));r=e.pop();){var o=r.node;if(o.length){var i,s=r.x0,a=r.y0,u=r.x1,c=r.y1,d=(s+u)/2,m=(a+c)/2;(i=o[0])&&e.push(new V(i,s,a,d,m)),
(i=o[1])&&e.push(new V(i,d,a,u,m)),(i=o[2])&&e.push(new V(i,s,m,d,c)),(i=o[3])&&e.push(new V(i,d,m,u,c))}n.push(r)}for(;r=n.pop();)t(r.node,r.x0,r.y0,r.x1,r.y1);
return this}function ni(t){return t[0]}function ri(t){return arguments.length?(this._x=t,this):this._x}function oi(t){return t[1]}function ii(t){return arguments.
length?(this._y=t,this):this._y}function zt(t,e,n){var r=new Ht(e??ni,n??oi,NaN,NaN,NaN,NaN);return t==null?r:r.addAll(t)}function Ht(t,e,n,r,o,i){this._x=t,this.
_y=e,this._x0=n,this._y0=r,this._x1=o,this._y1=i,this._root=void 0}function mr(t){for(var e={data:t.data},n=e;t=t.next;)n=n.next={data:t.data};return e}var W=zt.
prototype=Ht.prototype;W.copy=function(){var t=new Ht(this._x,this._y,this._x0,this._y0,this._x1,this._y1),e=this._root,n,r;if(!e)return t;if(!e.length)return t.
_root=mr(e),t;for(n=[{source:e,target:t._root=new Array(4)}];e=n.pop();)for(var o=0;o<4;++o)(r=e.source[o])&&(r.length?n.push({source:r,target:e.target[o]=new Array(
4)}):e.target[o]=mr(r));return t};W.add=Uo;W.addAll=jo;W.cover=qo;W.data=Go;W.extent=Ko;W.find=Xo;W.remove=Yo;W.removeAll=Jo;W.root=Qo;W.size=Zo;W.visit=ei;W.visitAfter=
ti;W.x=ri;W.y=ii;var si={value:()=>{}};function Ot(){for(var t=0,e=arguments.length,n={},r;t<e;++t){if(!(r=arguments[t]+"")||r in n||/[\s.]/.test(r))throw new Error("illegal typ\
e: "+r);n[r]=[]}return new it(n)}function it(t){this._=t}function ai(t,e){return t.trim().split(/^|\s+/).map(function(n){var r="",o=n.indexOf(".");if(o>=0&&(r=n.
slice(o+1),n=n.slice(0,o)),n&&!e.hasOwnProperty(n))throw new Error("unknown type: "+n);return{type:n,name:r}})}it.prototype=Ot.prototype={constructor:it,on:function(t,e){
var n=this._,r=ai(t+"",n),o,i=-1,s=r.length;if(arguments.length<2){for(;++i<s;)if((o=(t=r[i]).type)&&(o=li(n[o],t.name)))return o;return}if(e!=null&&typeof e!="\
function")throw new Error("invalid callback: "+e);for(;++i<s;)if(o=(t=r[i]).type)n[o]=hr(n[o],t.name,e);else if(e==null)for(o in n)n[o]=hr(n[o],t.name,null);return this},
copy:function(){var t={},e=this._;for(var n in e)t[n]=e[n].slice();return new it(t)},call:function(t,e){if((o=arguments.length-2)>0)for(var n=new Array(o),r=0,o,
i;r<o;++r)n[r]=arguments[r+2];if(!this._.hasOwnProperty(t))throw new Error("unknown type: "+t);for(i=this._[t],r=0,o=i.length;r<o;++r)i[r].value.apply(e,n)},apply:function(t,e,n){
if(!this._.hasOwnProperty(t))throw new Error("unknown type: "+t);for(var r=this._[t],o=0,i=r.length;o<i;++o)r[o].value.apply(e,n)}};function li(t,e){for(var n=0,
r=t.length,o;n<r;++n)if((o=t[n]).name===e)return o.value}function hr(t,e,n){for(var r=0,o=t.length;r<o;++r)if(t[r].name===e){t[r]=si,t=t.slice(0,r).concat(t.slice(
r+1));break}return n!=null&&t.push({name:e,value:n}),t}var ge=0,Te=0,Me=0,br=1e3,st,Pe,at=0,ue=0,lt=0,Ee=typeof performance=="object"&&performance.now?performance:Date,vr=typeof window=="object"&&window.requestAnimationFrame?
window.requestAnimationFrame.bind(window):function(t){setTimeout(t,17)};function yr(){return ue||(vr(ui),ue=Ee.now()+lt)}function ui(){ue=0}function Vt(){this._call=
this._time=this._next=null}Vt.prototype=Bt.prototype={constructor:Vt,restart:function(t,e,n){if(typeof t!="function")throw new TypeError("callback is not a func\
tion");n=(n==null?yr():+n)+(e==null?0:+e),!this._next&&Pe!==this&&(Pe?Pe._next=this:st=this,Pe=this),this._call=t,this._time=n,Wt()},stop:function(){this._call&&
(this._call=null,this._time=1/0,Wt())}};function Bt(t,e,n){var r=new Vt;return r.restart(t,e,n),r}function ci(){yr(),++ge;for(var t=st,e;t;)(e=ue-t._time)>=0&&t.
_call.call(void 0,e),t=t._next;--ge}function gr(){ue=(at=Ee.now())+lt,ge=Te=0;try{ci()}finally{ge=0,pi(),ue=0}}function di(){var t=Ee.now(),e=t-at;e>br&&(lt-=e,
at=t)}function pi(){for(var t,e=st,n,r=1/0;e;)e._call?(r>e._time&&(r=e._time),t=e,e=e._next):(n=e._next,e._next=null,e=t?t._next=n:st=n);Pe=t,Wt(r)}function Wt(t){
if(!ge){Te&&(Te=clearTimeout(Te));var e=t-ue;e>24?(t<1/0&&(Te=setTimeout(gr,Math.ceil(t-Ee.now()-lt)+1)),Me&&(Me=clearInterval(Me))):(Me||(at=Ee.now(),Me=setInterval(
di,br)),ge=1,vr(gr))}}function xr(t,e){var n,r=1;t==null&&(t=0),e==null&&(e=0);function o(){var i,s=n.length,a,u=0,c=0;for(i=0;i<s;++i)a=n[i],u+=a.x,c+=a.y;for(u=(u/s-t)*r,c=(c/s-e)*
r,i=0;i<s;++i)a=n[i],a.x-=u,a.y-=c}return o.initialize=function(i){n=i},o.x=function(i){return arguments.length?(t=+i,o):t},o.y=function(i){return arguments.length?
(e=+i,o):e},o.strength=function(i){return arguments.length?(r=+i,o):r},o}function q(t){return function(){return t}}function be(t){return(t()-.5)*1e-6}function mi(t){return t.index}function _r(t,e){var n=t.get(e);if(!n)throw new Error("node not found: "+e);return n}function kr(t){var e=mi,n=m,r,o=q(30),i,s,a,u,
c,d=1;t==null&&(t=[]);function m(h){return 1/Math.min(a[h.source.index],a[h.target.index])}function p(h){for(var y=0,v=t.length;y<d;++y)for(var w=0,_,x,C,$,k,T,
L;w<v;++w)_=t[w],x=_.source,C=_.target,$=C.x+C.vx-x.x-x.vx||be(c),k=C.y+C.vy-x.y-x.vy||be(c),T=Math.sqrt($*$+k*k),T=(T-i[w])/T*h*r[w],$*=T,k*=T,C.vx-=$*(L=u[w]),
C.vy-=k*L,x.vx+=$*(L=1-L),x.vy+=k*L}function f(){if(s){var h,y=s.length,v=t.length,w=new Map(s.map((x,C)=>[e(x,C,s),x])),_;for(h=0,a=new Array(y);h<v;++h)_=t[h],
_.index=h,typeof _.source!="object"&&(_.source=_r(w,_.source)),typeof _.target!="object"&&(_.target=_r(w,_.target)),a[_.source.index]=(a[_.source.index]||0)+1,a[_.
target.index]=(a[_.target.index]||0)+1;for(h=0,u=new Array(v);h<v;++h)_=t[h],u[h]=a[_.source.index]/(a[_.source.index]+a[_.target.index]);r=new Array(v),g(),i=new Array(
v),b()}}function g(){if(s)for(var h=0,y=t.length;h<y;++h)r[h]=+n(t[h],h,t)}function b(){if(s)for(var h=0,y=t.length;h<y;++h)i[h]=+o(t[h],h,t)}return p.initialize=
function(h,y){s=h,c=y,f()},p.links=function(h){return arguments.length?(t=h,f(),p):t},p.id=function(h){return arguments.length?(e=h,p):e},p.iterations=function(h){
return arguments.length?(d=+h,p):d},p.strength=function(h){return arguments.length?(n=typeof h=="function"?h:q(+h),g(),p):n},p.distance=function(h){return arguments.
length?(o=typeof h=="function"?h:q(+h),b(),p):o},p}var fi=1664525,hi=1013904223,wr=4294967296;function gi(){let t=1;return()=>(t=(fi*t+hi)%wr)/wr}function bi(t){
return t.x}function vi(t){return t.y}var yi=10,_i=Math.PI*(3-Math.sqrt(5));function Sr(t){var e,n=1,r=.001,o=1-Math.pow(r,1/300),i=0,s=.6,a=new Map,u=Bt(m),c=Ot(
"tick","end"),d=gi();t==null&&(t=[]);function m(){p(),c.call("tick",e),n<r&&(u.stop(),c.call("end",e))}function p(b){var h,y=t.length,v;b===void 0&&(b=1);for(var w=0;w<
b;++w)for(n+=(i-n)*o,a.forEach(function(_){_(n)}),h=0;h<y;++h)v=t[h],v.fx==null?v.x+=v.vx*=s:(v.x=v.fx,v.vx=0),v.fy==null?v.y+=v.vy*=s:(v.y=v.fy,v.vy=0);return e}
function f(){for(var b=0,h=t.length,y;b<h;++b){if(y=t[b],y.index=b,y.fx!=null&&(y.x=y.fx),y.fy!=null&&(y.y=y.fy),isNaN(y.x)||isNaN(y.y)){var v=yi*Math.sqrt(.5+b),
w=b*_i;y.x=v*Math.cos(w),y.y=v*Math.sin(w)}(isNaN(y.vx)||isNaN(y.vy))&&(y.vx=y.vy=0)}}function g(b){return b.initialize&&b.initialize(t,d),b}return f(),e={tick:p,
restart:function(){return u.restart(m),e},stop:function(){return u.stop(),e},nodes:function(b){return arguments.length?(t=b,f(),a.forEach(g),e):t},alpha:function(b){
return arguments.length?(n=+b,e):n},alphaMin:function(b){return arguments.length?(r=+b,e):r},alphaDecay:function(b){return arguments.length?(o=+b,e):+o},alphaTarget:function(b){
return arguments.length?(i=+b,e):i},velocityDecay:function(b){return arguments.length?(s=1-b,e):1-s},randomSource:function(b){return arguments.length?(d=b,a.forEach(
g),e):d},force:function(b,h){return arguments.length>1?(h==null?a.delete(b):a.set(b,g(h)),e):a.get(b)},find:function(b,h,y){var v=0,w=t.length,_,x,C,$,k;for(y==
null?y=1/0:y*=y,v=0;v<w;++v)$=t[v],_=b-$.x,x=h-$.y,C=_*_+x*x,C<y&&(k=$,y=C);return k},on:function(b,h){return arguments.length>1?(c.on(b,h),e):c.on(b)}}}function Cr(){
var t,e,n,r,o=q(-30),i,s=1,a=1/0,u=.81;function c(f){var g,b=t.length,h=zt(t,bi,vi).visitAfter(m);for(r=f,g=0;g<b;++g)e=t[g],h.visit(p)}function d(){if(t){var f,
g=t.length,b;for(i=new Array(g),f=0;f<g;++f)b=t[f],i[b.index]=+o(b,f,t)}}function m(f){var g=0,b,h,y=0,v,w,_;if(f.length){for(v=w=_=0;_<4;++_)(b=f[_])&&(h=Math.
abs(b.value))&&(g+=b.value,y+=h,v+=h*b.x,w+=h*b.y);f.x=v/y,f.y=w/y}else{b=f,b.x=b.data.x,b.y=b.data.y;do g+=i[b.data.index];while(b=b.next)}f.value=g}function p(f,g,b,h){
if(!f.value)return!0;var y=f.x-e.x,v=f.y-e.y,w=h-g,_=y*y+v*v;if(w*w/u<_)return _<a&&(y===0&&(y=be(n),_+=y*y),v===0&&(v=be(n),_+=v*v),_<s&&(_=Math.sqrt(s*_)),e.vx+=
y*f.value*r/_,e.vy+=v*f.value*r/_),!0;if(f.length||_>=a)return;(f.data!==e||f.next)&&(y===0&&(y=be(n),_+=y*y),v===0&&(v=be(n),_+=v*v),_<s&&(_=Math.sqrt(s*_)));do
f.data!==e&&(w=i[f.data.index]*r/_,e.vx+=y*w,e.vy+=v*w);while(f=f.next)}return c.initialize=function(f,g){t=f,n=g,d()},c.strength=function(f){return arguments.length?
(o=typeof f=="function"?f:q(+f),d(),c):o},c.distanceMin=function(f){return arguments.length?(s=f*f,c):Math.sqrt(s)},c.distanceMax=function(f){return arguments.length?
(a=f*f,c):Math.sqrt(a)},c.theta=function(f){return arguments.length?(u=f*f,c):Math.sqrt(u)},c}function Mr(t){var e=q(.1),n,r,o;typeof t!="function"&&(t=q(t==null?0:+t));function i(a){for(var u=0,c=n.length,d;u<c;++u)d=n[u],d.vx+=(o[u]-d.x)*r[u]*a}function s(){
if(n){var a,u=n.length;for(r=new Array(u),o=new Array(u),a=0;a<u;++a)r[a]=isNaN(o[a]=+t(n[a],a,n))?0:+e(n[a],a,n)}}return i.initialize=function(a){n=a,s()},i.strength=
function(a){return arguments.length?(e=typeof a=="function"?a:q(+a),s(),i):e},i.x=function(a){return arguments.length?(t=typeof a=="function"?a:q(+a),s(),i):t},
i}function Tr(t){var e=q(.1),n,r,o;typeof t!="function"&&(t=q(t==null?0:+t));function i(a){for(var u=0,c=n.length,d;u<c;++u)d=n[u],d.vy+=(o[u]-d.y)*r[u]*a}function s(){
if(n){var a,u=n.length;for(r=new Array(u),o=new Array(u),a=0;a<u;++a)r[a]=isNaN(o[a]=+t(n[a],a,n))?0:+e(n[a],a,n)}}return i.initialize=function(a){n=a,s()},i.strength=
function(a){return arguments.length?(e=typeof a=="function"?a:q(+a),s(),i):e},i.y=function(a){return arguments.length?(t=typeof a=="function"?a:q(+a),s(),i):t},
i}function Ut(t){return wi(xi(t))}function wi(t){let e=i=>{let s=i.reduce((u,c)=>Math.min(u,c),Number.POSITIVE_INFINITY),a=i.reduce((u,c)=>Math.max(u,c),Number.NEGATIVE_INFINITY);
return{middle:(s+a)/2,half:(a-s)/2}},n=e(t.map(i=>i.x)),r=e(t.map(i=>i.y)),o=Math.max(n.half,r.half)||1;return t.map(({x:i,y:s})=>({x:(i-n.middle)/o,y:(s-r.middle)/
o}))}function xi(t){let e=t.nodes.length,n=(s,a,u=1)=>({x:u*Math.sin(2*Math.PI*s/a),y:-u*Math.cos(2*Math.PI*s/a)});if(e===1)return[{x:0,y:0}];let r=t.nodes.filter(
s=>s.role==="parameter_server").length;if(r>0&&r<e){let s=0,a=0;return t.nodes.map(u=>u.role!=="parameter_server"?n(a++,e-r):r===1?{x:0,y:0}:n(s++,r,.4))}let o=t.
scenario.topology==="ring",i=t.edges.length>=e*(e-1);return o||i||e<6||t.edges.length===0?t.nodes.map((s,a)=>n(a,e)):ki(t,t.nodes.map((s,a)=>n(a,e)))}function ki(t,e){
let n=e.map(({x:i,y:s})=>({x:300*i,y:300*s})),r=t.edges.filter(([i,s])=>i<s).map(([i,s])=>({source:i,target:s})),o=Math.min(300,Math.max(60,Math.round(6e4/n.length)));
return Sr(n).force("edges",kr(r).distance(40)).force("repulsion",Cr().strength(-120)).force("x",Mr().strength(.04)).force("y",Tr().strength(.04)).force("center",
xr()).stop().tick(o),n}var Pr=36,Si=.16;function Er(t,e,n){if(!e||t.nodes.length<=Pr)return{points:Ut(t),groups:[],groupOf:[]};let r=Ci(t),o=[];r.forEach((c,d)=>{for(let m of c)o[m]=d});
let i=new Map;for(let[c,d,...m]of t.edges){let[p,f]=[o[c],o[d]];p!==f&&i.set(`${p} ${f}`,[p,f,...m])}let s=Ut({...t,nodes:r.map((c,d)=>({id:d,role:"peer",name:"",
events:0})),edges:[...i.values()]}),a=r.map((c,d)=>({...s[d],members:c,open:d===n})),u=[];for(let{members:c,open:d,x:m,y:p}of a)c.forEach((f,g)=>{let b=2*Math.PI*
g/c.length,h=d?Si:0,y=1-2*h;u[f]={x:y*m+h*Math.sin(b),y:y*p-h*Math.cos(b)}});return{points:u,groups:a,groupOf:o}}function Ci(t){let e=t.nodes.length,n=Math.ceil(
e/Pr),r=t.nodes.map(()=>[]);for(let[s,a]of t.edges)r[s]?.push(a);let o=new Array(e).fill(-1),i=[];for(let s=0;s<e;++s){if(o[s]!==-1)continue;let a=[s];o[s]=i.length;
for(let d=0;d<a.length&&a.length<n;++d)for(let m of r[a[d]]??[])o[m]===-1&&a.length<n&&(o[m]=i.length,a.push(m));let u=r[s]?.find(d=>o[d]!==-1&&o[d]!==i.length),
c=u===void 0?void 0:i[o[u]];if(c&&a.length<n/3){for(let d of a)o[d]=o[u];c.push(...a)}else i.push(a)}return i}function Nr(t){if(t.length>400)return 1;let e=2;return t.
forEach((n,r)=>{for(let o of t.slice(r+1))e=Math.min(e,Math.hypot(n.x-o.x,n.y-o.y))}),e}var Rr=7,Gt=16,qt=14,Mi=12;function $r(t,{x:e,y:n},r,o,i,s){let a=N(),u=Math.min(14,Math.max(9,Math.round(r*.75)));t.textAlign="center",t.textBaseline="middle",
t.font=`${r<10?400:600} ${u}px ${a.font}`;let c=2*r-2;s&&(t.strokeStyle=a.background,t.lineWidth=3,t.lineJoin="round",t.strokeText(o,e,n+.5,c)),t.fillStyle=i,t.
fillText(o,e,n+.5,c)}function Kt(t,{x:e,y:n},r,o){let i=N();t.textAlign="center",t.textBaseline="middle",t.font=`11px ${i.font}`;let s=t.measureText(r).width+4;
t.fillStyle=i.background,t.fillRect(e-s/2,n-qt/2,s,qt),t.fillStyle=o,t.fillText(r,e,n)}function jt([t,e],n,r){let[o,i]=[(e.x-t.x)/2,(e.y-t.y)/2],[s,a]=[t.x+o-n.
x,t.y+i-n.y];return Math.abs(s)<=r.x+Math.abs(o)&&Math.abs(a)<=r.y+Math.abs(i)&&Math.abs(o*a-i*s)<=r.x*Math.abs(i)+r.y*Math.abs(o)}function Lr(t,e,n,r,o){let i={
x:o*ee/2,y:qt/2},s=m=>({x:i.x+m,y:i.y+m}),a=[],u=(m,p)=>Math.min(m.x,r.width-m.x)>=i.x&&Math.min(m.y,r.height-m.y)>=i.y&&!n.some(f=>jt(f,m,s(Mi)))&&!t.some(f=>f!==
p&&jt([f,f],m,s(e+4)))&&!a.some(f=>jt([f,f],m,{x:2*i.x,y:2*i.y})),c=s(e+6),d=[[0,c.y],[0,-c.y],[c.x,0],[-c.x,0],[0,c.y+28]];return t.map(m=>{let p=d.map(([f,g])=>({
x:m.x+f,y:m.y+g})).find(f=>u(f,m));return p&&a.push(p),p??null})}function ut(t,{x:e,y:n},r){t.beginPath(),t.arc(e,n,r,0,2*Math.PI)}function Ar(t,e){return[t.idle,t.computing,t.waiting,t.down][e]??t.idle}function Yt(t,e,n,r){let o=N();
t.strokeStyle=r?o.accent:o.faint,t.lineWidth=2,ut(t,e,n+4),t.stroke()}function Ir(t,e,n,[r,,o],i){let s=N(),{x:a,y:u}=e,c=s.text;if(t.fillStyle=s.background,ut(
t,e,n),t.fill(),i!==void 0)i!==null&&(t.fillStyle=ke(i),t.fill(),c=i>.55?"#111":"#fff");else if(r===1&&(t.globalAlpha=.25,t.fillStyle=s.computing,t.fill(),t.globalAlpha=
1,o>=0)){let d=-Math.PI/2;t.beginPath(),t.moveTo(a,u),t.arc(a,u,n,d,d+2*Math.PI*Math.min(o,1)),t.fill()}return t.strokeStyle=Ar(s,r),t.lineWidth=n>8?2.5:1.5,ut(
t,e,n),(i===void 0||n>8)&&t.stroke(),r===3&&(t.beginPath(),t.moveTo(a-n*.7,u-n*.7),t.lineTo(a+n*.7,u+n*.7),t.stroke()),c}function Dr(t,e,n,r,o){let i=N(),{x:s,y:a}=e;
t.fillStyle=o==null?i.background:ke(o),ut(t,e,n),t.fill();let u=-Math.PI/2;t.lineWidth=Math.max(3,n*.3);for(let c of[1,2,0,3]){let d=r.filter(m=>m===c).length/r.
length;d!==0&&(t.strokeStyle=Ar(i,c),t.beginPath(),t.arc(s,a,n,u,u+2*Math.PI*d),t.stroke(),u+=2*Math.PI*d)}n<8||(t.font=`600 ${Math.min(11,n)}px ${i.font}`,t.textAlign=
"center",t.textBaseline="middle",t.fillStyle=o!=null&&o<=.55?"#fff":i.text,o!=null&&o>.55&&(t.fillStyle="#111"),t.fillText(String(r.length),s,a+.5))}var Fr=4,Jt=.5,Ti=1500,ct=class{constructor(e,n){this.store=e;this.cursor=n;this.#i=new U("traffic",r=>this.#d({traffic:r}),n.onError),this.#r=new U("lanes",r=>this.#d(
{lanes:r}),n.onError),e.subscribe(r=>{(r.has("run")||r.has("speed"))&&this.#h(),r.has("playing")&&e.state.playing&&this.#c()})}#e=[];#n=Number.NEGATIVE_INFINITY;#t={};#i;#r;#l=0;#s=0;frames=0;toggle(){
let{playing:e,time:n,run:r}=this.store.state;!e&&n>=r.end&&this.cursor.scrub(0),this.store.set({playing:!e,following:!1,error:""})}eventsAt(e){return this.#f(e)?.
events??[]}spanAt(e,n){let r=this.#f(n)?.spans.get(e);if(!r)return;let o=0,i=r.length;for(;o<i;){let s=o+i>>1;r[s][1]>n?i=s:o=s+1}return r[o]}#f(e){return this.#e.
find(n=>e>=n.from&&e<n.to)}#h(){this.#e=[],this.#t={},this.#n=Number.NEGATIVE_INFINITY}#c(){this.#h(),this.#l=performance.now(),requestAnimationFrame(this.#o)}#o=e=>{
let{playing:n,speed:r,run:o,window:i}=this.store.state;if(!n)return;let s=Math.min((e-this.#l)/1e3,.1);this.#l=e;let a=this.store.state.time;this.#a(a);let u=this.#e.
length===0?a:Math.min(a+s*r,o.end);++this.frames,e-this.#s>120||u===o.end?(this.#s=e,this.cursor.follow(u)):this.store.set({time:u});let c=i[1]-i[0];u>i[1]-c/5&&
i[1]<o.end&&this.cursor.window([u-c/5,u+c*4/5]),u>=o.end?this.store.set({playing:!1,following:o.state===1}):requestAnimationFrame(this.#o)};#a(e){let{recording:n,
run:r,speed:o}=this.store.state,i=this.#e.at(-1),s=i?i.to:Math.floor(e);if(this.#n===s||i&&i.to-e>o*Fr/2)return;this.#n=s;let a=s+Math.max(2,Math.ceil(o*Fr)),u=s-
Math.ceil(o*Jt);this.#i.request({recording:n,from:u,to:a,limit:Ti}),this.#r.request({recording:n,from:s,to:a,count:Math.min(r.nodes.length,2e3)||1,columns:600})}#d(e){
this.#t={...this.#t,...e};let{traffic:n,lanes:r}=this.#t;if(!n||!r||r.from!==this.#n||n.to!==r.to)return;let o=new Map;for(let i of r.lanes)i.spans&&o.set(i.node,
i.spans);this.#e=[...this.#e.slice(-1),{from:r.from,to:r.to,events:n.events,spans:o}],this.#t={}}};var Pi=450,Ei=200,dt=class{constructor(e,n,r,o){this.store=n;this.player=o;this.#e=new le(e,()=>this.#M());let i=this.#u=n.redraw(["run","event","time","moment",
"node","chain","colorMetric"],()=>this.#R());this.#n=new le(e,()=>this.#R()),this.#n.canvas.classList.add("front"),this.#c=new U("traffic",({events:s})=>{this.#h=
s,i()},r.onError),n.subscribe(s=>{s.has("grouped")&&(this.#i=null),["run","grouped","edges"].some(d=>s.has(d))&&this.#v();let{playing:a,event:u,following:c}=n.state;
a||!["event","playing","time","run"].some(d=>s.has(d))||(s.has("event")&&(this.#o={event:u,at:$n.matches||c?0:performance.now()}),this.#x())}),me(()=>this.#M()),
this.#v(),this.#x(),this.#w()}#e;#n;#t={points:[],groups:[],groupOf:[]};#i=null;#r=0;#l=0;#s=[];#f=[];#h=[];#c;#o={event:-1,at:0};#a=null;#d=null;#g=[0,0];#u;#w(){
let{canvas:e}=this.#n;e.addEventListener("pointermove",n=>{this.#a=this.#N(n),e.style.cursor=this.#a===null?"":"pointer",this.#u()}),e.addEventListener("pointer\
leave",()=>{this.#a=null,this.#u()}),e.addEventListener("click",n=>{let r=this.#N(n),o=r===null?void 0:this.#b(r);if(o&&!o.open)this.#i=this.#t.groups.indexOf(o),
this.#v();else{let{node:i}=this.store.state;this.store.set({node:r===i?null:r})}})}#x(){let{recording:e,time:n}=this.store.state,r=Math.floor(n);this.#c.request(
{recording:e,from:r,to:r+1,limit:2e3})}#b(e){return this.#t.groups[this.#t.groupOf[e]??-1]}#v(){let{run:e,grouped:n,edges:r}=this.store.state;this.#t=Er(e,n,this.#i);
let o=a=>{let u=this.#b(a);return u&&!u.open?u.members[0]:a},i=new Map;for(let[a,u,,c,d]of e.edges){let m=[o(a),o(u)].sort((f,g)=>f-g);if(m[0]===m[1])continue;let p=i.
get(m.join(" "))??0;i.set(m.join(" "),r==="bytes"?p+c:Math.max(p,d))}let s=1;for(let a of i.values())s=Math.max(s,a);this.#s=[...i].map(([a,u])=>{let[c=0,d=0]=a.
split(" ").map(Number),{points:m}=this.#t,p=.75+(r==="bytes"?1.5:3.5)*Math.sqrt(u/s);return{a:m[c],b:m[d],width:p}}),this.#M(),this.#u()}get#y(){return this.#r+
(this.#r<Gt?16:26)}#p(e){let{width:n,height:r}=this.#e,o=Math.max(1,Math.min(n,r)/2-this.#y),i=Math.min(Math.max(1,(n/2-this.#y)/o),1.5);return{x:n/2+e.x*o*i,y:r/
2+e.y*o}}#S({x:e,y:n},r){let{width:o,height:i}=this.#e,s=Math.atan2(i/2-n,o/2-e);return{x:e+r*Math.cos(s),y:n+r*Math.sin(s)}}#m(e){return this.#p(this.#t.points[e]??
{x:0,y:0})}#_(e){let n=this.#b(e);return n&&!n.open?this.#l:this.#r}#C(){let{width:e,height:n}=this.#e,{groups:r,points:o}=this.#t,i=Math.min(e,n)/2-26,s=u=>{let c=Math.
sqrt(e*n/Math.max(u.length,1)),d=Math.min(24,c*.13,i*Nr(u)*.4);return Math.max(2.5,d)},a=r.find(u=>u.open)?.members;this.#r=s(a?.map(u=>o[u])??o),this.#l=s(r)}#A(){
let{groups:e,points:n}=this.#t,[,r]=X(this.store.state.run.nodes.map(o=>o.events));this.#f=this.#r<Gt||e.length>0?[]:Lr(n.map(o=>this.#p(o)),this.#r,this.#s.map(
({a:o,b:i})=>[this.#p(o),this.#p(i)]),this.#e,`step ${r}`.length)}#N(e){let n=null,r=Number.POSITIVE_INFINITY;return this.#t.points.forEach((o,i)=>{let{x:s,y:a}=this.#m(
i),u=Math.hypot(e.offsetX-s,e.offsetY-a);u<r&&u<Math.max(this.#_(i),8)+3&&([n,r]=[i,u])}),n}#M(){this.#C(),this.#A();let e=this.#e.clear(),n=this.#s.length>Ei;e.
strokeStyle=N().edge,e.globalAlpha=n?Math.min(1,800/this.#s.length):1;for(let{a:r,b:o,width:i}of this.#s)e.lineWidth=n?.75:i,e.beginPath(),this.#k(e,[this.#p(r),
this.#p(o)]),e.stroke();e.globalAlpha=1}#R(){let{run:e,time:n,moment:r,node:o,event:i,playing:s}=this.store.state,a=r?.nodes.findIndex(m=>m[4]===i)??-1;this.#d=
s||a<0?null:a;let u=this.#n.clear();this.#I(u),this.#t.groups.length===0&&this.#D(u,n),this.#F(u,e);let c=this.#z(u,n);this.#g=X(r?.values??[]);for(let m of this.#t.
groups)m.open||this.#H(u,m,n);let d=[this.#d,o,this.#a];e.nodes.forEach((m,p)=>{d.includes(p)||this.#L(u,p,n)});for(let m of new Set(d))m!==null&&this.#L(u,m,n);
c&&this.#u()}#T(e,n){let r=this.#m(e),o=this.#m(n),i=Math.hypot(o.x-r.x,o.y-r.y)||1,s=Math.min(4,this.#r/4),[a,u]=[(o.x-r.x)/i,(o.y-r.y)/i],[c,d]=[this.#_(e)+1,
this.#_(n)+1];return[{x:r.x+a*c-u*s,y:r.y+u*c+a*s},{x:o.x-a*d-u*s,y:o.y-u*d+a*s}]}#k(e,[n,r]){e.moveTo(n.x,n.y),e.lineTo(r.x,r.y)}#I(e){let{node:n,run:r}=this.store.
state;if(n!==null){e.strokeStyle=N().faint,e.lineWidth=2,e.beginPath();for(let[o,i]of r.edges)(o===n||i===n)&&this.#k(e,[this.#m(o),this.#m(i)]);e.stroke()}}#P(e,n){
let{playing:r,moment:o}=this.store.state,i=r?this.player.spanAt(e,n):void 0;if(i)return[i[2],i[3],(n-i[0])/Math.max(i[1]-i[0],1)];let s=o?.nodes[e];return s?[s[0],
s[1],-1]:[0,-1,-1]}#D(e,n){e.strokeStyle=N().waiting,e.fillStyle=N().waiting,e.lineWidth=2,this.store.state.run.nodes.forEach((r,o)=>{let[i,s]=this.#P(o,n);if(i!==
2||s<0)return;let[a,u]=this.#T(o,s);e.setLineDash([2,5]),e.beginPath(),this.#k(e,[a,u]),e.stroke(),e.setLineDash([]);let c=Math.atan2(u.y-a.y,u.x-a.x),d=Math.min(
8,this.#r*.6);e.beginPath(),e.moveTo(u.x,u.y);for(let m of[-.5,.5])e.lineTo(u.x-d*Math.cos(c+m),u.y-d*Math.sin(c+m));e.fill()})}#F(e,n){let r=this.store.state.chain.
at(-1),o=r===void 0?[]:ne.get(r)??[],i=new Map(n.nodes.map((s,a)=>[s.id,a]));e.strokeStyle=N().accent,o.slice(-60).forEach((s,a,u)=>{let c=i.get(s.source),d=i.get(
s.destination);c===void 0||d===void 0||c===d||(e.globalAlpha=.15+.85*((a+1)/u.length)**3,e.lineWidth=3,e.beginPath(),this.#k(e,this.#T(c,d)),e.stroke())}),e.globalAlpha=
1}#z(e,n){let{playing:r,speed:o,event:i}=this.store.state,s=Math.min(6,Math.max(1.2,this.#r*.3));if(r){for(let[,u,c,d,m,p]of this.player.eventsAt(n)){let f=Math.
max(p-m,o*Jt),g=(n-m)/f;c>=0&&g>0&&g<1&&this.#E(e,u,c,d,g,s)}return!1}let a=1-(performance.now()-this.#o.at)/Pi;for(let[u,c,d,m,p,f,g]of this.#h)d<0||(u===i&&this.#o.
event===i&&a>0?this.#E(e,c,d,m,1-a**2,s*1.3):u>i&&(g??0)<=i&&this.#E(e,c,d,m,Math.min(.9,Math.max(.1,f>p?(n-p)/(f-p):.5)),s));return a>0}#E(e,n,r,o,i,s){let[a,u]=this.#T(
r,o),c=a.x+(u.x-a.x)*i,d=a.y+(u.y-a.y)*i,{kinds:m,background:p}=N();e.fillStyle=m[se(this.store.state.run,n)]??"",e.strokeStyle=p,e.lineWidth=1,e.beginPath(),e.
arc(c,d,s,0,2*Math.PI),e.fill(),e.stroke()}#$(e){let{colorMetric:n,moment:r}=this.store.state;if(!n)return;let o=e.map(u=>r?.values?.[u]).filter(u=>u!=null);if(o.
length===0)return null;let[i,s]=this.#g,a=o.reduce((u,c)=>u+c,0)/o.length;return s>i?(a-i)/(s-i):.5}#H(e,n,r){let{node:o}=this.store.state,i=this.#p(n),s=this.#l;
for(let u of[this.#a,o])u!==null&&n.members.includes(u)&&Yt(e,i,s+2,u===o);let a=n.members.map(u=>this.#P(u,r)[0]);Dr(e,i,s,a,this.#$(n.members))}#L(e,n,r){let o=this.#b(
n);if(o&&!o.open)return;let{moment:i,node:s,run:a}=this.store.state,u=this.#m(n),c=this.#r,d=n===s||n===this.#a;d&&Yt(e,u,c,n===s);let m=this.#P(n,r),p=this.#$(
[n]),f=Ir(e,u,c,m,p),g=String(a.nodes[n]?.id??n),b=p===void 0&&m[2]>=0,h=N();c>=Rr?$r(e,u,c,g,f,b):(d||n===this.#d)&&Kt(e,this.#S(u,c+16),g,h.text);let y=this.#f[n],
v=i?.nodes[n]?.[2];y&&v!==void 0&&Kt(e,y,`step ${v}`,h.muted)}};var Ni=[["space","play or pause"],["\u2192  \u2190","next or previous event"],["shift \u2192  \u2190","next or previous round"],["home  end","go to the start or\
 end"],[",  .","slower, faster"],["+  \u2212  0","zoom in, zoom out, whole run"],["\u2191  \u2193","select a node"],["w","show the causal chain"],["f","fork the\
 run at this event"],["b","show the time breakdown"],["c","expand the charts"],["p","pin this event for comparison"],["m","bookmark this event"],["l","follow a \
live run"],["g","toggle node grouping"],["a","toggle messages in the timeline"],["/","enter a debugger command"],["esc","clear the selection"],["t","toggle dark\
 mode"]];function zr({store:t,tour:e}){let{help:n}=R(t,"help");if(!n)return null;let r=()=>t.set({help:!1});return l(te,{label:"Help",close:r,children:[l("h2",{
children:"Using the viewer"}),l("p",{children:"Circles are nodes; they fill while they compute a gradient. Dots on edges are messages in flight. A dotted arrow \
points from a blocked node to the node it is waiting for. The charts plot metrics over the whole run; the timeline shows the highlighted range, with one lane pe\
r node."}),l("p",{children:"Drag on a chart to select a range. On the timeline, drag to seek and scroll to zoom."}),l("dl",{class:"keys",children:Ni.map(([o,i])=>[
l("dt",{children:l("kbd",{children:o})}),l("dd",{children:i})])}),l("button",{type:"button",autofocus:!0,onClick:r,children:"Close"})," ",t.state.capabilities.tour&&
l("button",{type:"button",onClick:e,children:"Take the tour"})," ",l("a",{class:"muted",href:"/licenses.txt",children:"Licenses"})]})}function Hr(){let t=document.getElementById("prompt");t.value="mark ",t.focus()}function Ri({store:t,cursor:e,revision:n}){let{recording:r}=R(t,"recording"),[o,
i]=S([]);return z(()=>{M("command",{recording:r,event:0,line:"marks"}).then(s=>i(s.answer.marks)).catch(e.onError)},[r,n]),o.length===0?null:l("p",{class:"marks",
children:o.map(s=>l("button",{type:"button",title:`event ${s.event}`,onClick:()=>void e.go(`goto ${s.mark}`),children:s.mark}))})}async function $i(t,e){let n={
recording:t,event:0,line:e},{position:r,answer:o}=await M("command",n);return o.found?r:null}var Li=4;function Or({store:t,cursor:e}){let[n,r]=S(0),[o,i]=S({text:"",
isError:!1}),[s,a]=S([]),[u,c]=S(null),d=J([]),m=J(0),p=J(null),f=async()=>{let h=p.current?.value.trim()??"";if(c(null),!h)return i({text:"",isError:!1});d.current.
push(h),m.current=0,a([]),i({text:"\u2026",isError:!1});try{let{recording:y,event:v}=t.state,w=await e.command(h);if(i({text:w?.text??"",isError:!1}),h.startsWith(
"mark")&&r(n+1),/^until\s/.test(h)&&v>e.start){let _=await $i(y,h);_!==null&&_<w.position&&c(_)}}catch(y){i({text:y.message,isError:!0})}},g=async h=>{let{recording:y}=t.
state,v=h.value,{words:w}=await M("words",{recording:y,line:v}),_=v.slice(0,Math.max(v.lastIndexOf(" "),v.lastIndexOf("	"))+1),x=w[0]??"";for(let C of w)for(;!C.
startsWith(x);)x=x.slice(0,-1);_.length+x.length>v.length&&(h.value=_+x+(w.length===1?" ":"")),a(w.length>1?w:[])};return l("section",{class:"prompt",children:[
l(Ri,{store:t,cursor:e,revision:n}),l("label",{children:[l("span",{"aria-hidden":"true",children:"\u203A"}),l("input",{ref:p,id:"prompt","aria-label":"Debugger \
command",placeholder:"until staleness > 4",spellcheck:!1,autocomplete:"off",onFocus:()=>t.set({playing:!1,following:!1}),onKeyDown:h=>{let y=h.currentTarget;if(h.
stopPropagation(),h.key==="Enter")f();else if(h.key==="Tab"&&y.value&&!h.shiftKey)g(y).catch(e.onError);else{if(h.key==="Escape")return y.blur();if(h.key==="Arr\
owUp"||h.key==="ArrowDown"){let v=d.current;m.current=Math.min(v.length,Math.max(0,m.current+(h.key==="ArrowUp"?1:-1))),y.value=v[v.length-m.current]??""}else return}
h.preventDefault()}}),l("kbd",{children:"/"})]}),s.length>0&&l("p",{class:"completions",children:s.slice(0,60).join("  ")}),o.text&&l("pre",{class:o.isError?"er\
ror":o.text.trim().split(`
`).length>Li?"long":"",role:"status",tabIndex:-1,children:o.text}),u!==null&&l("p",{class:"earlier-match muted",children:["The run's first match is earlier:"," ",
l("button",{type:"button",class:"link",onClick:()=>void e.go(`goto ${u}`),children:["event ",u]})]})]})}function Vr(t,e,n){let r=i=>{let{node:s,run:a}=t.state,u=a.nodes.length;t.set({node:s===null?i>0?0:u-1:(s+i+u)%u})},o={" ":()=>n.toggle(),ArrowRight:i=>void e.go(
i?"step round":"step"),ArrowLeft:i=>void e.go(i?"back round":"back"),Home:()=>void e.go("goto start"),End:()=>void e.go("goto end"),",":()=>Ce(t,-1),".":()=>Ce(
t,1),"+":()=>e.zoom(.5),"=":()=>e.zoom(.5),"-":()=>e.zoom(2),0:()=>e.window([0,t.state.run.end]),ArrowDown:()=>r(1),ArrowUp:()=>r(-1),w:()=>void e.why(),f:()=>t.
set({forking:t.state.capabilities.fork}),b:()=>t.set({breakdown:!t.state.breakdown}),c:()=>t.set({expanded:!t.state.expanded}),p:()=>Ft(t),m:()=>Hr(),l:()=>We(t),
g:()=>t.set({grouped:!t.state.grouped}),a:()=>t.set({arrows:!t.state.arrows}),t:()=>Xe(),"/":()=>document.getElementById("prompt")?.focus(),"?":()=>t.set({help:!t.
state.help}),Escape:()=>t.set(t.state.help||t.state.breakdown?{help:!1,breakdown:!1}:{node:null,chain:[],tour:null,error:""})};addEventListener("keydown",i=>{let s=i.
target;if(i.ctrlKey||i.metaKey||i.altKey||s.closest("input, select, textarea")||i.key===" "&&s.closest("button"))return;let a=o[i.key];a&&(i.preventDefault(),a(
i.shiftKey))})}function Qt(t,e,n,r){let o=n==="width",{style:i}=document.body,s=()=>e.getBoundingClientRect()[n],a=d=>i.setProperty(r,`${d}px`),u=d=>o?d.clientX:d.clientY;t.tabIndex=
0,t.title="Drag to resize",t.setAttribute("role","separator"),t.setAttribute("aria-orientation",o?"vertical":"horizontal");let c=0;t.addEventListener("pointerdo\
wn",d=>{d.preventDefault(),t.setPointerCapture(d.pointerId),c=u(d)+s()}),t.addEventListener("pointermove",d=>{t.hasPointerCapture(d.pointerId)&&a(c-u(d))}),t.addEventListener(
"dblclick",()=>i.removeProperty(r)),t.addEventListener("keydown",d=>{let m=o?["ArrowLeft","ArrowRight"]:["ArrowUp","ArrowDown"];m.includes(d.key)&&(d.stopPropagation(),
a(s()+(d.key===m[0]?32:-32)))})}var Ai=["recording","event","node","from","to"];function Wr(){let t=new URLSearchParams(location.hash.slice(1)),e={};for(let n of Ai){let r=Number.parseInt(t.get(
n)??"",10);Number.isSafeInteger(r)&&(e[n]=r)}return e.metrics=t.getAll("metric"),e.colorMetric=t.get("colorMetric")??"",e}function Ii({recording:t,event:e,node:n,
metrics:r,colorMetric:o,window:i}){let s=new URLSearchParams;t>0&&s.set("recording",String(t)),s.set("event",String(e)),n!==null&&s.set("node",String(n));for(let a of r)
s.append("metric",a);return o&&s.set("colorMetric",o),s.set("from",String(i[0])),s.set("to",String(i[1])),`#${s}`}function Br(t){let e;t.subscribe(()=>{clearTimeout(
e),e=setTimeout(()=>{t.state.playing||history.replaceState(null,"",Ii(t.state))},250)})}function ve({values:t,width:e,height:n,label:r,scale:o=1,signed:i=!1}){let s=J(null);return z(()=>{let a=s.current?.getContext("2d");if(!a)return;let u=a.createImageData(
e,n),c=e*n,d=t.reduce((m,p)=>Math.max(m,Math.abs(p??0)),1e-30);for(let m=0;m<c;++m){let p=i?Di(ke(.5+.5*(t[m]??0)/d)):[0,1,2].map(f=>t[t.length>=3*c?m+f*c:m]??0);
u.data.set([...p,255],4*m)}a.putImageData(u,0,0)},[t,e,n]),l("canvas",{ref:s,class:"pixels",role:"img","aria-label":r,title:r,width:e,height:n,style:{width:e*o,
height:n*o}})}function Di(t){return(t.match(/\d+/g)??[]).map(Number)}var Fi=64,ye={width:11,height:56};function zi({layer:t}){let e=Math.max(...t.histogram,1),n=t.histogram.length*ye.width;return l("svg",{class:"histogram",viewBox:`\
0 0 ${n} ${ye.height}`,role:"img","aria-label":`Histogram of ${t.name}`,children:t.histogram.map((r,o)=>{let i=r===0?0:1+(ye.height-1)*(r/e);return l("rect",{x:o*
ye.width,y:ye.height-i,width:ye.width-1,height:i,children:l("title",{children:r})})})})}function Hi({layer:t}){let{values:e,shape:n}=t;if(!e)return null;let[r=1,
o=1,i=1,s=1]=n;if(n.length===4&&i*s>1){let a=i*s,u=Math.min(Fi,r*o);return l("div",{class:"maps",children:Array.from({length:u},(c,d)=>l(ve,{values:e.slice(d*a,
(d+1)*a),width:s,height:i,scale:Math.max(2,Math.floor(30/s)),label:`Kernel from channel ${d%o} to ${Math.floor(d/o)}`,signed:!0}))})}return n.length!==2||r*o<16?
null:l(ve,{values:e,width:o,height:r,scale:Math.min(8,300/o),label:`${t.name}: one row per output`,signed:!0})}function Ur({layer:t}){return l("div",{class:"lay\
er",children:[l("p",{class:"muted",children:[t.name," \xB7 ",t.shape.join(" \xD7 "),t.no_numbers>0&&` \xB7 ${t.no_numbers} non-finite values`]}),l(zi,{layer:t}),
l("p",{class:"ends muted",children:[l("span",{children:O(t.min)}),l("span",{children:O(t.max)})]}),l(Hi,{layer:t})]})}var Oi=[["weights","parameters"],["grad","gradient"],["optimizer","optimizer"],["state","protocol state"],["buffers","buffers"]];async function Vi(t,e,n,r){let[
o,i]=r.split(" ");if(o==="mean")return{of:"mean"};if(o==="node")return{to:{...jr(t,n),node:Number(i)}};if(o==="pinned"&&t.pinned)return{to:{...t.pinned,node:e}};
if(o==="run"){let s=Number(i),a=await M("moment",{recording:s,time:Math.floor(t.time)});return{to:{recording:s,event:a.event??0,node:e}}}return{}}var jr=({recording:t},e)=>({
recording:t,event:e});function Wi({store:t,cursor:e,id:n}){let{result:r}=Ye(t,`when ${n}`),o=r?.answer.event;return o?l("p",{class:"muted",children:["Last updat\
ed when node ",n," ",Qe(o),","," ",l("button",{type:"button",class:"link",onClick:()=>void e.go(`goto ${o.sequence}`),children:["event ",o.sequence]})]}):null}function qr({
store:t,cursor:e,node:n}){let{run:r,recordings:o,recording:i,pinned:s,capabilities:a}=t.state,[u,c]=S("weights"),[d,m]=S(""),[p,f]=S(""),[g,b]=S(0);z(()=>m(""),
[i]);let{response:h,error:y}=Je(t,`${n} ${u} ${d} ${p} ${g}`,async(k,T)=>M("layers",{...jr(k,T),node:n,kind:u,layer:p,...await Vi(k,n,T,d)})),v=()=>void M("comm\
and",{recording:i,event:0,line:"exact on"}).then(()=>b(g+1)).catch(e.onError),w=h?.layers??[],_=w.find(k=>k.name===p),x=k=>d?k.distance:k.norm,C=Math.max(...w.map(
k=>x(k)??0),1e-30),$=r.nodes[n]?.id??n;return l(I,{children:[l("div",{class:"choice",children:[l("select",{"aria-label":"State",value:u,onChange:k=>c(k.currentTarget.
value),children:Oi.map(([k,T])=>l("option",{value:k,children:T}))}),l("select",{"aria-label":"Compared with",value:d,onChange:k=>m(k.currentTarget.value),children:[
l("option",{value:"",children:"norm"}),u==="weights"&&l("option",{value:"mean",children:"distance to the mean"}),s&&l("option",{value:"pinned",children:"distanc\
e to the pinned event"}),o.map((k,T)=>T!==i&&l("option",{value:`run ${T}`,children:["distance to ",K(o,T)]})),r.nodes.slice(0,500).map((k,T)=>T!==n&&l("option",
{value:`node ${T}`,children:["distance to node ",k.id]}))]})]}),y&&l("p",{class:"muted",children:y}),a.exact&&(y||h&&!h.exact)&&l("p",{class:"muted",children:[h&&
!y&&`Showing the snapshot at event ${h.event}. `,l("button",{type:"button",class:"link",onClick:v,children:"Re-execute for the exact state"})]}),w.length>0&&l("\
table",{children:l("tbody",{children:w.map(k=>l("tr",{"aria-current":k.name===p,children:[l("td",{children:l("button",{type:"button",class:"link",onClick:()=>f(
k.name===p?"":k.name),children:k.name})}),l("td",{class:"number",children:O(x(k))}),l("td",{class:"bars",children:l("meter",{min:0,max:C,value:x(k)??0,"aria-lab\
el":k.name})})]}))})}),_&&l(Ur,{layer:_}),u==="weights"&&l(Wi,{store:t,cursor:e,id:$})]})}function Gr(t){return String(t).replace(" ","\u2423").replace(`
`,"\u21B5").replace("	","\u21E5")}function Kr({store:t,node:e}){let{response:n,error:r}=Je(t,String(e),({recording:a},u)=>M("predictions",{recording:a,event:u,node:e}));
if(r)return l("p",{class:"muted",children:r});if(!n)return l("p",{class:"muted",children:"Loading the data\u2026"});let[o=1,i=1]=n.shape.slice(-2),s=n.samples.filter(
a=>a.classes?.[0]?.[0]===a.target).length;return l(I,{children:[n.samples[0]?.classes&&l("p",{class:"muted",children:[s," of ",n.samples.length," test samples c\
lassified correctly."]}),l("ul",{class:"samples",children:n.samples.map(({pixels:a,context:u,target:c,classes:d,output:m})=>l("li",{class:d&&d[0]?.[0]!==c?"wron\
g":"",children:[a&&l(ve,{values:a,width:i,height:o,scale:Math.max(1,56/i),label:`True class: ${c}`}),u&&l("samp",{children:[u,l("mark",{children:Gr(c)})]}),d?d.
map(([p,f])=>l("span",{"aria-current":p===c,children:[Gr(p)," ",l("meter",{min:0,max:1,value:f})]})):`${O(m)} (target ${O(Number(c))})`]}))}),n.maps&&l(I,{children:[
l("p",{class:"muted",children:["Activations of ",n.maps.layer," for the first sample:"]}),l("div",{class:"maps",children:n.maps.maps.map((a,u)=>l(ve,{values:a,width:n.
maps?.width??1,height:n.maps?.height??1,scale:Math.max(1,44/(n.maps?.width??1)),label:`Channel ${u}`}))})]})]})}var Bi=["Parameters","Predictions","Inbox","Links","Options"];function Xr({store:t,cursor:e}){let{node:n,run:r,moment:o,capabilities:i}=R(t,"node","run","moment"),
[s,a]=S("Parameters");if(n===null)return null;let u=r.nodes[n],c=o?.nodes[n];if(!u)return null;let m=["idle","computing a gradient",`waiting${c&&c[1]>=0?` for n\
ode ${r.nodes[c[1]]?.id}`:""}`,"down"][c?.[0]??0];return l("section",{children:[l("div",{class:"title",children:[l("h2",{children:["Node ",u.id]}),l("button",{type:"\
button",class:"plain","aria-label":"Close",onClick:()=>t.set({node:null}),children:"\xD7"})]}),l("p",{class:"muted",children:[H(u.role)," \xB7 ",m," \xB7 step ",
c?.[2]??0," \xB7"," ",c?.[3]??0," inbound"]}),l("div",{role:"tablist",class:"tabs",children:Bi.filter(p=>p!=="Predictions"||i.predict).map(p=>l("button",{type:"\
button",role:"tab","aria-selected":p===s,onClick:()=>a(p),children:p}))}),s==="Parameters"&&l(qr,{store:t,cursor:e,node:n}),s==="Predictions"&&l(Kr,{store:t,node:n}),
s==="Inbox"&&l(Ui,{store:t,id:u.id}),s==="Links"&&l(ji,{store:t,node:n}),s==="Options"&&l(qi,{store:t,id:u.id})]})}function Ui({store:t,id:e}){let{result:n,error:r}=Ye(
t,`show ${e} inbox`),o=n?.answer.inbox??[];return r?l("p",{class:"muted",children:r}):n&&o.length===0?l("p",{class:"muted",children:"No pending messages."}):l("\
table",{children:l("tbody",{children:o.slice(0,50).map(i=>l("tr",{children:[l("td",{children:H(i.kind)}),l("td",{children:i.source>=0&&i.source!==i.destination?
`from ${i.source}`:"local"}),l("td",{class:"number",children:["at ",E(i.time)]})]}))})})}function ji({store:t,node:e}){let{run:n}=t.state,r=n.edges.filter(([o,i])=>o===
e||i===e);return l("table",{children:[l("thead",{children:l("tr",{children:[l("th",{children:"edge"}),l("th",{class:"number",children:"messages"}),l("th",{class:"\
number",children:"sent"}),l("th",{class:"number",children:"mean latency"})]})}),l("tbody",{children:r.slice(0,200).map(([o,i,s,a,u])=>l("tr",{children:[l("td",{
children:l("button",{type:"button",class:"link",onClick:()=>t.set({node:o===e?i:o}),children:o===e?`to ${n.nodes[i]?.id}`:`from ${n.nodes[o]?.id}`})}),l("td",{class:"\
number",children:s}),l("td",{class:"number",children:fe(a)}),l("td",{class:"number",children:E(u)})]}))})]})}function qi({store:t,id:e}){let{recording:n}=t.state,
{result:r,error:o}=Se(n,0,`show ${e} options`);return l("pre",{children:r?.text??o})}var B=76,Q=28,ce=18,Gi=400;function Yr(t,e,n){let r=N(),{run:o,window:i}=n,[s,a]=i;t.font=`11px ${r.font}`,t.textBaseline="middle",t.textAlign="center";let u=et(
s,a,e.width-B);for(let{value:c,label:d}of u){if(c>o.end)continue;let m=e.x(c);t.strokeStyle=r.line,t.lineWidth=1,t.beginPath(),t.moveTo(m,ce+2),t.lineTo(m,e.height),
t.stroke();let p=d.length*ee/2;m-p<B||m+p>e.width||(t.fillStyle=r.muted,t.fillText(d,m,ce/2+1))}}function Jr(t,e,n){let r=N(),{node:o,run:i}=n;t.textAlign="righ\
t",t.textBaseline="middle";for(let s=e.first;s<i.nodes.length&&e.y(s)<e.height+10;++s){t.font=`${s===o?600:400} 12px ${r.font}`,t.fillStyle=s===o?r.accent:r.muted;
let a=i.nodes[s];a&&t.fillText(ae(a),B-10,e.y(s),B-12)}}function Qr(t,e,n){let r=N(),o=[r.idle,r.computing,r.waiting,r.down],i=Math.max(6,e.laneHeight-6),{from:s,
to:a,lanes:u}=n;for(let{node:c,spans:d,shades:m}of u){let p=e.y(c)-i/2;for(let[g,b,h]of d??[]){let y=e.x(g);t.fillStyle=o[h]??"";let v=h===0||h===2,w=Math.max(e.
x(b)-y-(h===1?1:0),.75);t.fillRect(y,v?p+i*.35:p,w,v?i*.3:i)}if(!m)continue;let f=(a-s)/m.length;for(let g=0;g<m.length;++g){let b=m[g],h=e.x(s+g*f),y=e.x(s+(g+
1)*f)-h+.5,v=b==="-"||b==="!"?0:(b.charCodeAt(0)-65)/25;if(b==="-"){t.fillStyle=r.idle,t.fillRect(h,p+i*.35,y,i*.3);continue}t.fillStyle=b==="!"?r.down:r.waiting,
t.fillRect(h,p,y,i),t.fillStyle=r.computing,t.fillRect(h,p+i*(1-v),y,i*v)}}}function Zr(t,e,n,r){let{whole:o,messages:i,events:s}=n,{arrows:a,node:u,run:c}=r,{kinds:d,
text:m}=N(),p=a&&i<=Gi;for(let[,f,g,b,h,y]of s){let v=e.x(y);p&&g>=0&&(t.globalAlpha=u===null||u===g||u===b?.55:.12,t.strokeStyle=d[se(c,f)]??"",t.lineWidth=1,t.
beginPath(),t.moveTo(e.x(h),e.y(g)),t.lineTo(v,e.y(b)),t.stroke()),o&&(t.globalAlpha=.8,t.fillStyle=g>=0?d[se(c,f)]??"":m,t.beginPath(),t.arc(v,e.y(b),g>=0?2.5:
1.5,0,2*Math.PI),t.fill())}t.globalAlpha=1}function eo(t,e,n){let{chain:r,run:o}=n,i=r.at(-1);if(i===void 0)return;let s=new Map(o.nodes.map((d,m)=>[d.id,m])),a=d=>[
e.x(d.time),e.y(s.get(d.destination)??0)],{accent:u,background:c}=N();t.strokeStyle=u,t.lineWidth=2.5,t.lineJoin="round",t.beginPath();for(let d of ne.get(i)??[])
t.lineTo(...a(d));t.stroke(),t.lineWidth=1;for(let d of(ne.get(i)??[]).slice(-60))t.beginPath(),t.arc(...a(d),4,0,2*Math.PI),t.fillStyle=u,t.fill(),t.strokeStyle=
c,t.stroke()}var Ki=13,Xi=32,Yi=4e3,Ji=6,pt=class{constructor(e,n,r,o){this.container=e;this.tip=n;this.store=r;this.cursor=o;this.#s=document.createElement("div"),this.#s.className=
"spacer";let i=r.redraw(["run","revision","event","time","window","node","chain","hover","arrows"],()=>this.#b());this.#e=new le(e,()=>{this.#d(),this.#f(),this.#b()}),
e.append(this.#s),this.#i=new U("lanes",s=>{this.#n=s,i()},o.onError),this.#r=new U("traffic",s=>{this.#t=s,i()},o.onError),r.subscribe(s=>{s.has("run")&&(this.#h(),
this.#n=null,this.#t=null,this.container.scrollTop=0),(s.has("window")||s.has("run")||s.has("revision"))&&this.#d(),s.has("node")&&this.#f()}),e.addEventListener(
"scroll",()=>this.#d()),this.#h(),this.#p()}#e;#n=null;#t=null;#i;#r;#l=null;#s;#f(){let{node:e}=this.store.state;if(e===null)return;let n=e*this.#o,r=this.#e.height-
Q-this.#o;(n<this.container.scrollTop||n>this.container.scrollTop+r)&&(this.container.scrollTop=n-r/2)}#h(){this.container.style.setProperty("--lanes",String(this.#c))}get#c(){
return this.store.state.run.nodes.length}get#o(){let e=(this.#e.height-Q-2)/Math.max(this.#c,1);return Math.min(Xi,Math.max(Ki,e))}get#a(){return Math.floor(this.
container.scrollTop/this.#o)}#d(){let{recording:e,window:n}=this.store.state,[r,o]=n,i=Math.min(4e3,Math.max(1,Math.floor((this.#e.width-B)/2))),s=Math.ceil(this.#e.
height/this.#o)+1;this.#s.style.height=`${Math.max(0,this.#o*this.#c+Q-this.#e.height)}px`,this.#i.request({recording:e,from:r,to:o,first:this.#a,count:Math.min(
2e3,s),columns:i}),this.#r.request({recording:e,from:r,to:o,limit:Yi})}#g(e){let[n,r]=this.store.state.window;return B+(e-n)/(r-n)*(this.#e.width-B)}#u(e){let[n,
r]=this.store.state.window;return n+(e-B)/(this.#e.width-B)*(r-n)}#w(e){return Q+(e-this.#a+.5)*this.#o}#x(){return{width:this.#e.width,height:this.#e.height,laneHeight:this.#o,
first:this.#a,x:e=>this.#g(e),y:e=>this.#w(e)}}#b(){let e=this.#e.clear(),{width:n,height:r}=this.#e,{time:o,hover:i,run:s,recordings:a,recording:u}=this.store.
state,c=N();e.save(),e.beginPath(),e.rect(B,0,n-B,r),e.clip();let d=this.#x(),{state:m}=this.store;Yr(e,d,m),this.#n&&Qr(e,d,this.#n),this.#t&&Zr(e,d,this.#t,m),
eo(e,d,m);let p=Math.min(r,Q+this.#o*s.nodes.length),f=a[u]?.fork;e.setLineDash([4,3]),f&&this.#v(e,f.time,c.text,p),e.setLineDash([]),i!==null&&this.#v(e,i,c.faint,
p),this.#v(e,o,c.accent,p),e.fillStyle=c.accent,e.beginPath();let g=this.#g(o);e.moveTo(g-5,ce),e.lineTo(g+5,ce),e.lineTo(g,ce+8),e.fill(),e.restore(),Jr(e,d,m)}#v(e,n,r,o){
e.strokeStyle=r,e.lineWidth=1.5,e.beginPath(),e.moveTo(this.#g(n),ce),e.lineTo(this.#g(n),o),e.stroke()}#y(e,n){if(!this.#t?.whole)return null;let r=null,o=Ji;for(let i of this.#t.
events){let s=Math.abs(this.#g(i[5])-e);s<=o&&Math.abs(this.#w(i[3])-n)<this.#o/2&&([r,o]=[i,s])}return r}#p(){let e=this.#e.canvas,n=!1;e.addEventListener("poi\
nterdown",o=>{if(o.button!==0)return;if(o.offsetX<B){let s=this.#m(o.offsetY);this.store.set({node:s===this.store.state.node?null:s});return}e.setPointerCapture(
o.pointerId),n=!0,this.store.set({playing:!1});let i=this.#y(o.offsetX,o.offsetY);i?this.cursor.visit(i[0]).catch(this.cursor.onError):this.cursor.scrub(this.#u(
o.offsetX))}),e.addEventListener("pointermove",o=>{this.#l={x:o.offsetX,y:o.offsetY},n&&o.movementX!==0&&this.cursor.scrub(this.#u(o.offsetX)),this.store.set({hover:o.
offsetX<B?null:this.#u(o.offsetX)}),this.#_(o)});let r=()=>{n=!1};e.addEventListener("pointerup",r),e.addEventListener("pointercancel",r),e.addEventListener("po\
interleave",()=>{this.#l=null,this.tip.hidden=!0,this.store.set({hover:null})}),e.addEventListener("dblclick",()=>this.cursor.window([0,this.store.state.run.end])),
e.addEventListener("wheel",o=>this.#S(o),{passive:!1})}#S(e){let n=this.#o*this.#c+Q>this.#e.height+1,[r,o]=this.store.state.window;if(Math.abs(e.deltaX)>Math.abs(
e.deltaY)||e.shiftKey){let i=(e.deltaX||e.deltaY)/this.#e.width*(o-r);this.cursor.window([r+i,o+i])}else{if(n&&!e.ctrlKey&&!e.metaKey&&!e.altKey)return;this.cursor.
zoom(Math.exp(e.deltaY/400),this.#u(e.offsetX))}e.preventDefault()}#m(e){let n=this.#a+Math.floor((e-Q)/this.#o);return e>Q&&n<this.#c?n:null}#_(e){let n=this.#l&&
e.offsetX>B?this.#C(e.offsetX,e.offsetY):"";this.tip.hidden=n==="",this.tip.textContent=n;let r=Math.min(e.clientX+14,innerWidth-this.tip.offsetWidth-8);this.tip.
style.transform=`translate(${r}px, ${e.clientY-this.tip.offsetHeight-12}px)`}#C(e,n){let{run:r}=this.store.state,o=b=>r.nodes[b]?.id??b,i=this.#y(e,n);if(i){let[
b,h,y,v,w,_]=i,x=y>=0?` from node ${o(y)}, latency ${E(_-w)}`:"";return`#${b} ${H(r.kinds[h]??"")}${x} \u2192 node ${o(v)}`}let s=this.#m(n),a=this.#u(e),c=this.#n?.
lanes.find(b=>b.node===s)?.spans?.find(([b,h])=>a>=b&&a<h);if(!c||s===null)return"";let[d,m,p,f]=c,g=["idle","computing a gradient",f<0?"waiting":`waiting for n\
ode ${o(f)}`,"down"][p];return`node ${o(s)} ${g}, ${E(m-d)}`}};var Zt=[{title:"Four nodes train one model",text:"Each circle is a node. It fills while the node computes a gradient. The dots are messages: parameters in fligh\
t to a neighbor.",selector:".graph",onEnter:({store:t,player:e})=>{t.set({node:null,chain:[]}),t.state.playing||e.toggle()}},{title:"Stragglers",text:"Node 2 is\
 slow. Its neighbors block until its parameters arrive. A dotted arrow points from each blocked node to the node it is waiting for.",selector:".graph",onEnter:({
cursor:t})=>t.go("goto 24ms")},{title:"Timeline",text:"Each node has a lane: blue is compute time, yellow is wait time. Drag to seek, scroll to zoom, or click a\
n event to jump to it.",selector:".timeline",onEnter:({cursor:t,store:e})=>t.window([0,Math.min(e.state.run.end,12*e.state.run.pace)])},{title:"Causal chain",text:"\
Every event records its cause. Follow the chain backward to find the nodes that delayed this event.",selector:".aside",onEnter:async({cursor:t})=>{await t.go("g\
oto 100ms"),await t.why()}},{title:"Node inspector",text:"Click a node to inspect its parameters by layer, its pending messages, and its predictions on test ima\
ges.",selector:".aside",onEnter:({store:t})=>t.set({chain:[],node:2})},{title:"Metrics",text:"The charts plot any recorded metrics over the whole run. Drag to s\
elect the range that the timeline shows.",selector:".charts",onEnter:({store:t})=>t.set({node:null})},{title:"Forking",text:"Press f to branch the run at the cu\
rrent event with new settings, such as a slower link or a node crash. The charts overlay both runs. Press ? for all shortcuts.",selector:".aside"}];function to({
store:t,cursor:e,player:n,end:r}){let{tour:o}=R(t,"tour"),i=o===null?void 0:Zt[o];if(z(()=>{if(!i)return;Ge("toured","yes"),i.onEnter?.({store:t,cursor:e,player:n});
let a=document.querySelector(i.selector);return a?.classList.add("tour-target"),()=>a?.classList.remove("tour-target")},[o]),o===null||!i)return null;let s=o===
Zt.length-1;return l("section",{class:`tour ${i.selector===".aside"?"":"right"}`,role:"dialog","aria-label":"Tour","aria-live":"polite",children:[l("p",{class:"\
muted",children:[o+1," of ",Zt.length]}),l("h2",{children:i.title}),l("p",{children:i.text}),l("p",{children:[o>0&&l("button",{type:"button",onClick:()=>t.set({
tour:o-1}),children:"Back"})," ",l("button",{type:"button",class:"play",onClick:()=>s?r():t.set({tour:o+1}),children:s?"Done":"Next"})," ",!s&&l("button",{type:"\
button",class:"plain",onClick:r,children:"Skip"})]})]})}var Qi=250;function no(t,e,n){let r=d=>d!==void 0&&t.metrics.includes(d)?d:void 0,o=[...new Set(n.metrics)].filter(r),{window:i,speed:s}=Oe(t),{from:a,to:u}=n,c=a!==
void 0&&u!==void 0&&u>a;return{recording:e,run:t,following:t.state===1&&n.event===void 0,grouped:t.nodes.length>Qi,event:Math.min(Math.max(n.event??0,t.first-1),
t.first+t.events-1),time:0,playing:!1,speed:s,window:c?[a,u]:i,node:n.node!==void 0&&n.node>=0&&n.node<t.nodes.length?n.node:null,chain:[],metrics:o.length>0?o:
we(t),colorMetric:r(n.colorMetric)??"",moment:null,error:""}}function Zi({window:t,node:e,metrics:n,colorMetric:r}){let[o,i]=t;return{from:o,to:i,metrics:n,colorMetric:r,
...e===null?{}:{node:e}}}function j(t,e,n="div"){let r=document.createElement(n);return r.className=t,e.append(r),r}async function es(){Rn();let t=Wr(),e=()=>M(
"recordings",{}),{recordings:n,can:r}=await e(),o=Math.min(Math.max(t.recording??0,0),n.length-1),i=await M("run",{recording:o}),s=new He({recordings:n,capabilities:r,
revision:0,hover:null,arrows:!0,edges:"bytes",pinned:null,expanded:!1,help:!1,breakdown:!1,forking:!1,tour:null,...no(i,o,t)}),a=new ot(s),u=new ct(s,a),c=new Ve(
s,a),d=async(G,mt={})=>{try{s.set({playing:!1});let ft=await M("run",{recording:G});s.set({recordings:(await e()).recordings,...no(ft,G,mt)}),a.refresh()}catch(ft){
a.onError(ft)}},m=null,p=async()=>{s.set({help:!1,playing:!1,expanded:!1});try{let{recording:G}=await M("tour",{});m=s.state.recording,await d(G),s.set({tour:0})}catch(G){
a.onError(G)}},f=()=>{s.set({tour:null,playing:!1}),m!==null&&d(m),m=null},g=document.body;document.title=`${i.name} \u2013 CaPS`;let b=j("top",g),h=j("stage",g,
"main"),y=j("network",h),v=j("legend-container",y),w=j("graph",y),_=j("splitter",h),x=j("charts",h),C=j("aside",h,"aside"),$=j("splitter",g),k=j("middle",g),T=j(
"timeline",g),L=j("tip",g),A=j("help",g);L.hidden=!0,Qt(_,x,"width","--charts-width"),Qt($,T,"height","--timeline-height"),s.subscribe(()=>g.classList.toggle("e\
xpanded",s.state.expanded));let de=r.tour&&xe("toured")===void 0;if(oe(l(Gn,{store:s,open:G=>void d(G),tour:de?()=>void p():null}),b),oe(l(Xn,{store:s}),v),oe(l(
Kn,{store:s,cursor:a,player:u}),k),oe(l(cr,{store:s,cursor:a}),x),oe(l(I,{children:[l(zr,{store:s,tour:()=>void p()}),l(Qn,{store:s}),l(pr,{store:s,open:async(G,mt)=>{
await d(G,Zi(s.state)),await c.seekWhenAvailable(mt)}}),l(to,{store:s,cursor:a,player:u,end:f})]}),A),oe(l(I,{children:[l("div",{class:"cards",children:[l(Xr,{store:s,
cursor:a}),l(dr,{store:s,cursor:a})]}),l(Or,{store:s,cursor:a})]}),C),new dt(w,s,a,u),new pt(T,L,s,a),Vr(s,a,u),Br(s),i.events!==0){if(a.refresh(),i.name==="tou\
r"&&xe("toured")===void 0)return s.set({tour:0});t.event!==void 0&&await a.go(t.event<i.first?"goto start":`goto ${t.event}`)}}es().catch(t=>{j("failed",document.
body,"p").textContent=t.message});})();
