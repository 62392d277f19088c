"use strict";(()=>{var E,_n,Po,le,Ft,Ze,xn,Ye,wn,zt,Dt,Eo,Le=Symbol.for("pv"),et={},tt=[],Ro=/^m(i|n|o|s|text|space)$/,kn=Array.isArray,Sn=tt.slice,ge=Object.assign;function he(t){
t&&t.parentNode&&t.remove()}function Xe(t,e,n,r,o){var i={type:t,props:e,key:n,ref:r,__k:null,__:null,__b:0,__e:null,__c:null,constructor:Le,__v:o||++_n,__i:-1,__u:0};return!o&&E.vnode&&E.
vnode(i),i}function I(t){return t.children}function Je(t,e){this.props=t,this.context=e,this.__g=0}function be(t,e){if(e!=null){for(var n;e<t.__k.length;e++)if((n=t.__k[e])&&
n.__e)return n.__e;if(typeof t.type!="function"||t.props.__P)return null}return t.__&&be(t.__,t.__i+1)}function vn(t){(8&t.__g||(t.__g|=8,le.push(t),Ze++))&&Ft==
E.debounceRendering||((Ft=E.debounceRendering)||queueMicrotask)(Mn)}function Mn(){try{for(var t,e,n,r,o,i,s,a=1;le.length;)if(E.__k&&E.__k(),le.length>a&&le.sort(
xn),t=le.shift(),a=le.length,t&&8&t.__g&&(o=t.__P)&&(r=(e=t.__v).__e,i=[],s=[],(n=ge({constructor:Le},e)).__v=e.__v+1,E.vnode&&E.vnode(n),Ot(o,n,e,t.__n,o.namespaceURI,
32&e.__u?[r]:null,i,r||be(e),32&e.__u,s),n.__v=e.__v,n.__.__k[n.__i]=n,En(i,n,s),e.__=e.__e=null,n.__e!=r))for(;(n=n.__)&&n.__c&&!n.props.__P;)n.__e=null,n.__k.
some(function(l){return l&&(n.__e=l.__e)})}finally{(Ze=le.length)&&(Ft||queueMicrotask)(Mn)}}function Cn(t,e,n,r,o,i,s,a,l,d,u){var m,f,p,g,v,h,b,_=r.__k||tt;for(kn(
e)||(e=[e]),l=$o(n,e,_,l,h=e.length),m=0;m<h;m++)(p=n.__k[m])!=null&&(f=~p.__i&&_[p.__i]||et,p.__i=m,b=Ot(t,p,f,o,i,s,a,l,d,u),g=p.__e,(f.ref!=p.ref||8&f.__u)&&
(f.ref&&Ht(f.ref,null,p,f),p.ref&&u.push(p.ref,p.__c||g,p)),v=v||g,!(4&p.__u)||p.__v&&l&&l==f.__e&&typeof p.type=="function"?typeof p.type=="function"&&b!==void 0?
l=b:g&&(l=g.nextSibling):l=Tn(p,l,t,!f.__v),f.__&&(f.__=f.__e=null),p.__u&=-21);return n.__e=v,l}function $o(t,e,n,r,o){var i,s,a,l,d,u,m,f,p,g=n.length,v=g,h=0,
b=0,_=t.__k=Array(o);for(i=0;i<o;i++)(s=e[i])!=null&&typeof s!="boolean"&&typeof s!="function"?(typeof s!="object"||s.constructor===String?s=_[i]=Xe(null,s):kn(
s)?s=_[i]=Xe(I,{children:s}):s.constructor===Le&&s.__b?s=_[i]=Xe(s.type,s.props,s.key,s.ref,s.__v):_[i]=s,l=i+h,s.__=t,s.__b=t.__b+1,a=null,~(d=s.__i=No(s,n,l,v))&&
(v--,(a=n[d])&&(a.__u|=2)),a&&a.__v?(s.__u|=16,d==l-1?h--:d==l+1?h++:d!=l&&(d>l?h--:h++,b=1)):(~d||(o>g?h--:o<g&&h++),typeof s.type!="function"&&(s.__u|=4))):_[i]=
null;if(b){for(u=[],m=[],i=0;i<o;i++)if((s=_[i])&&16&s.__u){for(h=0,f=u.length;h<f;)u[p=h+f>>1]<s.__i?h=p+1:f=p;u[h]=s.__i,m[i]=h+1}for(h=u.length;i--;)m[i]&&(m[i]==
h?h--:_[i].__u|=4)}if(v)for(i=0;i<g;i++)!(a=n[i])||2&a.__u||(a.__e==r&&(r=be(a)),Wt(a,a));return r}function Tn(t,e,n,r){var o,i,s,a,l;if(typeof t.type=="functio\
n"){if(t.props.__P)return e;if(o=t.__k)for(i=0;i<o.length;i++)(s=o[i])&&(s.__=t,e=Tn(s,e,n,!1));return e}for(e&&!e.parentNode&&(e=be(t))&&!e.parentNode&&(e=null),
a=t.__e,l=e;l&&l.nodeType==8;)l=l.nextSibling;for(a!=l&&(!r&&n.moveBefore&&a.parentNode?n.moveBefore(a,e):n.insertBefore(a,e||null)),e=a;(e=e&&e.nextSibling)&&e.
nodeType==8&&!e.data.startsWith("$s"););return e}function No(t,e,n,r){var o,i=t.key,s=t.type,a=e[n],l=a&&!(2&a.__u);if(a===null&&i==null||l&&i==a.key&&s==a.type)return n;if(r>(l?1:0)){for(o=n-1;o>=0;o--)if((a=
e[o])&&!(2&a.__u)&&i==a.key&&s==a.type)return o;for(o=n+1;o<e.length;o++)if((a=e[o])&&!(2&a.__u)&&i==a.key&&s==a.type)return o}return-1}function yn(t,e,n){n==null&&
(n=""),e[0]=="-"?t.setProperty(e,n):t[e]=n}function Ke(t,e,n,r,o){var i,s;if(e=="style")if(typeof n=="string")t.style.cssText=n;else{if(typeof r=="string"&&(t.style.
cssText=r=""),r)for(e in r)n&&e in n||yn(t.style,e);if(n)for(e in n)r&&n[e]===r[e]||yn(t.style,e,n[e])}else if(e[0]=="o"&&e[1]=="n")typeof n!="function"&&(n=null),
(t.__e||(t.__e={}))[e]=n,n&&typeof r=="function"||(s=Dt[e]||(Dt[e]=Lo(e)),(t.__a||(t.__a={}))[e]=zt,i=e!=(e=e.replace(wn,"$1")),(e=e.slice(2))[0]<"a"&&(e=e.toLowerCase()),
n?t.addEventListener(e,s,i):t.removeEventListener(e,s,i));else{if(o=="http://www.w3.org/2000/svg")e=e.replace(/xlink(H|:h)/,"h").replace(/sName$/,"s");else if(e!=
"width"&&e!="height"&&e!="href"&&e!="list"&&e!="form"&&e!="tabIndex"&&e!="download"&&e!="rowSpan"&&e!="colSpan"&&e!="role"&&e!="popover"&&e in t)try{return void(t[e]=
n??"")}catch{}if(typeof n=="function")return;n==null||n===!1&&e[4]!="-"?t.removeAttribute(e):t.setAttribute(e,e=="popover"&&n==1?"":n)}}function Lo(t){return function(e){
var n=this.__e;if(n){if(n=n[t],e[Ye]==null)e[Ye]=zt++;else if(e[Ye]<this.__a[t])return;return n(E.event?E.event(e):e)}}}function Ot(t,e,n,r,o,i,s,a,l,d){var u,m,
f,p,g,v,h,b,_,x,y,w,S,R,$,k,T,K,H=e.type;if(e.constructor!==Le)return null;128&n.__u&&(l=32&n.__u,u=n.__c.__z)&&(e.__u|=l,m=i=[],u.nodeType==8?a=Qe(u,i):i.push(
u),a=i[0]||a),(u=E.__b)&&u(e);e:if(typeof H=="function"){f=s.length;try{if(b=e.props,_=(u=H.prototype)&&u.render,x=(u=H.contextType)&&r[u.__c],y=u?x?x.props.value:
u.__:r,(p=n.__c)?(e.__c=p,2&p.__g&&(p.__g|=1)):(_?e.__c=p=new H(b,y):(e.__c=p=new Je(b,y),p.constructor=H,p.render=Io),x&&x.sub(p),p.state||(p.state={}),p.__n=r,
p.__g|=8,p.__h=[],p.__k=[]),_&&(p.__s||(p.__s=p.state),H.getDerivedStateFromProps&&(p.__s==p.state&&(p.__s=ge({},p.__s)),ge(p.__s,H.getDerivedStateFromProps(b,p.
__s)))),g=p.props,v=p.state,p.__v=e,n.__c){if(b!==g&&_&&!H.getDerivedStateFromProps&&p.componentWillReceiveProps&&p.componentWillReceiveProps(b,y),e.__v==n.__v&&
!(8&p.__g)||!(4&p.__g)&&p.shouldComponentUpdate&&p.shouldComponentUpdate(b,p.__s,y)===!1){e.__v!=n.__v&&(p.props=b,p.state=p.__s,p.__g&=-9),e.__e=n.__e,e.__k=n.
__k,e.__k.some(function(O){O&&(O.__=e)}),tt.push.apply(p.__h,p.__k),p.__k=[],p.__h.length&&s.push(p),a=be(n);break e}p.componentWillUpdate&&p.componentWillUpdate(
b,p.__s,y),_&&p.componentDidUpdate&&p.__h.push(function(){p.componentDidUpdate(g,v,h)})}else _&&!H.getDerivedStateFromProps&&p.componentWillMount&&p.componentWillMount(),
_&&p.componentDidMount&&p.__h.push(p.componentDidMount);p.context=y,p.props=b,p.__P=t,p.__g&=-5,w=E.__r,S=_?1:25;do p.__g&=-9,w&&w(e),u=p.render(p.props,p.state=
p.__s,p.context);while(8&p.__g&&--S);_&&(tt.push.apply(p.__h,p.__k),p.__k=[]),p.state=p.__s,p.getChildContext&&(r=ge({},r,p.getChildContext())),_&&n.__c&&p.getSnapshotBeforeUpdate&&
(h=p.getSnapshotBeforeUpdate(g,v)),R=u&&u.type===I&&u.key==null?u.props.children:u,b.__P&&(u=a,o=(t=b.__P).namespaceURI,l=i=null,n.props&&n.props.__P!=t&&(n.__k.
some(function(O){O&&Wt(O,O)}),n.__k=null),a=n.__k&&be(n,0)),a=Cn(t,R,e,n,r,o,i,s,a,l,d),b.__P&&(e.__e=null,a=u),e.__u&=-161,m&&m.some(he),p.__h.length&&s.push(p),
1&p.__g&&(p.__g&=-4)}catch(O){if(s.length=f,e.__v=null,l||i)if(O&&O.then){if(e.__u|=128|l,i){for(~(T=i.indexOf(a||void 0))||(T=i.length);(K=i[T-1])&&K.nodeType==
8;)T--;for(;T<i.length;T++)if(K=i[T])if(i[T]=null,$){if(K==k)break}else{if(K.nodeType!=8)break;K.data.startsWith("$s")&&(k=Qe($=K))}}if(!$){for(;a&&a.nodeType==
8&&a.nextSibling;)a=a.nextSibling;$=a}(u=Qe($=e.__c.__z||(e.__c.__z=$)))?(e.__e=$,a=u):e.__e=a,a=a&&a.nextSibling}else i&&i.some(he);else e.__e=n.__e;e.__k||(e.
__k=n.__k||[]),e.__k.some(function(fe){fe&&(fe.__=e)}),O&&O.then||Pn(e),(u=n.__c)&&u.__v!=e&&((e.__c=u).__v=e),E.__e(O,e,n)}}else a=e.__e=Ao(n.__e,e,n,r,o,i,s,l,
d,t);return(u=E.diffed)&&u(e),a}function Qe(t,e){if(t&&t.nodeType==8&&t.data.startsWith("$s"))for(var n=1;t=t.nextSibling;){if(t.nodeType==8){if(t.data.startsWith(
"$s"))n++;else if(t.data.startsWith("/$s")&&!--n)return t}e&&e.push(t)}}function Pn(t){t&&(t.__c&&(t.__c.__g|=4),t.__k&&t.__k.some(Pn))}function En(t,e,n){for(var r=0;r<
n.length;)Ht(n[r++],n[r++],n[r++]);E.__c&&E.__c(e,t),t.some(function(o){try{t=o.__h,o.__h=[],t.some(function(i){i.call(o)})}catch(i){E.__e(i,o.__v)}})}function Ao(t,e,n,r,o,i,s,a,l,d){
var u,m,f,p,g,v,h,b,_=n.props||et,x=e.props,y=e.type;if(y=="svg"?o="http://www.w3.org/2000/svg":y=="math"?o="http://www.w3.org/1998/Math/MathML":o||(o="http://w\
ww.w3.org/1999/xhtml"),i){for(u=0;u<i.length;u++)if((g=i[u])&&(y?g.localName==y:g.nodeType==3)){t=g,i[u]=null;break}}if(!t){if(b=d.ownerDocument||document,!y)return b.
createTextNode(x);t=b.createElementNS(o,y,x.is?x:d),a&&(E.__m&&E.__m(e,i),a=!1),i=null}if(y){if(d=y=="template"&&t.content||t,i=y=="textarea"&&x.defaultValue!=null?
null:i&&Sn.call(d.childNodes),!a&&i)for(_={},u=0;u<t.attributes.length;u++)_[(g=t.attributes[u]).name]=g.value;for(u in _)g=_[u],u=="dangerouslySetInnerHTML"?f=
g:u=="children"||u in x||u=="value"&&"defaultValue"in x||u=="checked"&&"defaultChecked"in x||Ke(t,u,null,g,o);for(u in x)g=x[u],u=="children"?p=g:u=="dangerousl\
ySetInnerHTML"?m=g:u=="value"?v=g:u=="checked"?h=g:a&&typeof g!="function"||_[u]===g||Ke(t,u,g,_[u],o);m?(a||f&&(m.__html==f.__html||m.__html==t.innerHTML)||(t.
innerHTML=m.__html),e.__k=[]):(f&&(t.textContent=""),(y=="foreignObject"||o=="http://www.w3.org/1998/Math/MathML"&&Ro.test(y))&&(o="http://www.w3.org/1999/xhtml"),
Cn(d,p,e,n,r,o,i,s,i?i[0]:n.__k&&be(n,0),a,l),i&&i.some(he)),a&&y!="textarea"||(u="value",y=="progress"&&v==null?t.removeAttribute(u):v==null||v===t[u]&&(y!="pr\
ogress"||v)||Ke(t,u,v,_[u],o),u="checked",h!=null&&h!=t[u]&&Ke(t,u,h,_[u],o))}else _===x||a&&t.data==x||(t.data=x);return t}function Ht(t,e,n,r){try{typeof t=="\
function"?e?e.__x=t(e)||1:r&&(r=r.__c||r.__e)&&(e=r.__x)&&(r.__x=null,typeof e=="function"?e():t(null)):t.current=e}catch(o){E.__e(o,n)}}function Wt(t,e,n){var r,
o,i,s;if(E.unmount&&E.unmount(t),!(r=t.ref)||r.current&&r.current!=t.__e||Ht(r,null,e,t),r=t.__c){if(r.componentWillUnmount)try{r.componentWillUnmount()}catch(a){
E.__e(a,e)}r.__P=r.__n=null}if(r=t.__k)for(s=0;s<r.length;s++)r[s]&&Wt(r[s],e,typeof t.type!="function"||n&&!t.props.__P);n||((r=t.__c)&&(r=r.__z)&&(o=Qe(r,i=[]))&&
(r==t.__e&&i.some(he),he(o),he(r)),he(t.__e)),t.__e=t.__c=t.__=null}function Io(t,e,n){return this.constructor(t,n)}function ve(t,e){var n,r,o,i;E.__&&E.__(t,e),
e.nodeType==9&&(e=e.documentElement),r=(n=t&&32&t.__u)?null:e.__k,e.__k=Xe(I,{children:[t]}),o=[],i=[],Ot(e,e.__k,r||et,et,e.namespaceURI,r?null:e.firstChild?Sn.
call(e.childNodes):null,o,r?r.__e:e.firstChild,n,i),En(o,e.__k,i),e.__k.props.children=null}E={__e:function(t,e,n,r){for(var o,i,s;e=e.__;)if((o=e.__c)&&(e=o.__v)&&!(1&o.__g)){o.__g|=4;try{if((s=(i=o.constructor)&&i.getDerivedStateFromError)&&o.setState(
i.getDerivedStateFromError(t)),o.componentDidCatch&&(o.componentDidCatch(t,r||{}),s=1),s&&8&o.__g)return void(o.__g|=2)}catch(a){t=a}}throw Ze=0,t}},_n=0,Po=function(t){
return t!=null&&t.constructor===Le},Je.prototype.setState=function(t,e){var n=this.__s;n&&n!=this.state||(n=this.__s=ge({},this.state)),typeof t=="function"&&(t=
t(ge({},n),this.props)),t&&(ge(n,t),this.__v&&(e&&this.__k.push(e),vn(this)))},Je.prototype.forceUpdate=function(t){this.__v&&(this.__g|=4,t&&this.__h.push(t),vn(
this))},Je.prototype.render=I,le=[],Ze=0,xn=function(t,e){return t.__v.__b-e.__v.__b},Ye=Symbol(),wn=/(PointerCapture)$|Capture$/i,zt=0,Dt={},Eo=0;var V=(a=>(a[a.idle=0]="idle",a[a.computing=1]="computing",a[a.waiting=2]="waiting",a[a.down=3]="down",a[a.transfer=4]="transfer",a[a.latency=5]="latency",a[a.timer=
6]="timer",a))(V||{}),q="state ";async function C(t,e){let n=new URLSearchParams(location.search).get("token")??"",r;try{r=await fetch(`/api/1/${t}`,{method:"PO\
ST",headers:{authorization:`Bearer ${n}`},body:JSON.stringify(e)})}catch{throw new Error("Cannot reach the server. Restart caps_runtime viewer.")}if(r.ok)return await r.
json();let o=await r.text(),i=o.trim();try{i=JSON.parse(o).error}catch{}throw new Error(i)}var B=class{constructor(e,n,r){this.endpoint=e;this.onResponse=n;this.
onError=r}endpoint;onResponse;onError;#e=!1;#n;request(e){this.#n=e,this.#e||this.#t()}async#t(){for(this.#e=!0;this.#n;){let e=this.#n;this.#n=void 0;try{let n=await C(
this.endpoint,e);this.onResponse(n,e)}catch(n){this.onError(n)}}this.#e=!1}};var Rn=12,Fo=1.5,Do=60;function $n(t){return Math.max(t.pace*Rn,t.opening)}function Ae(t){return $n(t)/Rn/Fo}function Ie(t){let e=$n(t),r=t.state===2&&t.end<2*e?
t.end*1.02:e;return{window:[Math.floor(-t.pace/4),Math.max(Math.ceil(r),1e3)],speed:Math.max(Ae(t),t.end/Do)}}function Fe({metrics:t,ended:e,nodes:n}){let r=e?.
status==="diverged",o=n[0]?.role==="client"&&!r,i=(...a)=>a.find(l=>t.includes(l))??[],s=[i(...o?["train_loss"]:[],"loss","train_loss","train_backward_loss","st\
eps"),r?i("norm","test_loss"):i("test_acc","val_acc","test_loss","val_loss","norm","waited")].flat();return s.length>0?s:t.slice(0,2)}var nt=class{constructor(e){
this.state=e}state;#e=new Set;set(e){let n=new Set;for(let r of Object.keys(e))this.state[r]!==e[r]&&n.add(r);if(n.size!==0){this.state={...this.state,...e};for(let r of[
...this.#e])r(n)}}subscribe(e){return this.#e.add(e),()=>this.#e.delete(e)}redraw(e,n){let r=!1,o=()=>{r||(r=!0,requestAnimationFrame(()=>{r=!1,n()}))};return this.
subscribe(i=>{e.some(s=>i.has(s))&&o()}),o(),o}};var Nn={reading:250,growing:1500};function ot(t){let{run:e,following:n}=t.state;t.set({following:!n&&e.state===1,playing:!1})}var rt=class{constructor(e,n){this.
store=e;this.cursor=n;this.#n=e.state.run.state===0,e.subscribe(r=>{r.has("run")&&this.#t()}),this.#t(),e.state.following&&this.#r()}store;cursor;#e=!1;#n;async seekWhenAvailable(e){
let{recording:n}=this.store.state,r=()=>{let{run:o}=this.store.state;return o.first+o.events>e||o.state===2};for(;this.store.state.recording===n&&!r();)await new Promise(
o=>setTimeout(o,100));this.store.state.recording===n&&await this.cursor.go(`goto ${e}`)}#t(){let{state:e}=this.store.state.run;this.#e||e===2||(this.#e=!0,setTimeout(
()=>{this.#i().catch(this.cursor.onError).finally(()=>{this.#e=!1,this.#t()})},e===0?Nn.reading:Nn.growing))}async#i(){let{recording:e,run:n}=this.store.state,r=await C(
"growth",{recording:e}),i=r.state===2||r.edition!==n.edition?await C("run",{recording:e}):null,{state:s}=this.store;if(s.recording!==e||s.run!==n)return;let a=s.
metrics.join()===Fe(n).join(),l=Ie(n);if(i)this.store.set({run:i,revision:s.revision+1});else{let p=r.events===n.events&&r.end===n.end;Object.assign(n,r),p||this.
store.set({revision:s.revision+1})}let{speed:d,window:u}=Ie(i??n);s.speed===l.speed&&this.store.set({speed:d});let m=s.window.join();m===l.window.join()&&m!==u.
join()&&this.store.set({window:u});let f=Fe(i??n);a&&f.join()!==s.metrics.join()&&this.store.set({metrics:f}),this.#n&&r.state!==0&&(this.#n=!1,s.event===this.cursor.
start&&!s.playing&&r.state===1&&this.store.set({following:!0})),this.store.state.following&&this.#r()}#r(){let{run:e,window:n,following:r}=this.store.state,o=n[1]-
n[0];this.cursor.scrub(e.end),this.store.set({following:r&&e.state!==2}),(e.end>n[1]-o/10||e.end<n[0])&&this.cursor.window([e.end-o*.85,e.end+o*.15])}};var Hn,Z,Ln,jt=Object.is,it=0,Wn=[],st=[],D=E,An=D.__r,In=D.diffed,Fn=D.__c,Dn=D.unmount;function at(t){var e=Hn++;D.__h&&D.__h(Z,e,it||t),it=0;var n=Z.__H||(Z.
__H={__:[],__h:[]});return n.__[e]||(n.__[e]={})}function M(t){return it=1,lt(Vn,t)}function lt(t,e,n){var r,o=at(2);return o.t=t,o.__c||(o.__=[n?n(e):Vn(void 0,
e),function(i){var s=(o.__N||o.__)[0],a=o.t(s,i);jt(s,a)||(o.__N=[a,o.__[1]],o.__c.setState({}))}],o.__c=Z,Z.__f||(Z.__f=!0,Z.shouldComponentUpdate=(r=Z.shouldComponentUpdate,
function(i,s,a){var l=this.__H;if(!l)return!0;var d=!1,u=this.props!=i;if(l.__.some(function(f){f.__N&&(d=!0,jt(f.__[0],f.__N[0])||(u=!0))}),r){var m=r.call(this,
i,s,a);return d?m||u:m}return!d||u}))),o.__}function L(t,e){var n=at(3);!D.__s&&Vt(n.__H,e)&&(n.__P=!0,n.__=t,n.u=e,Z.__H.__h.push(n))}function jn(t,e){var n=at(
4);!D.__s&&Vt(n.__H,e)&&(n.__P=!1,n.__=t,n.u=e,Z.__h.push(n))}function se(t){return it=5,ct(function(){return{current:t}},[])}function ct(t,e){var n=at(7);return Vt(n.__H,e)&&(n.__=t(),n.__H=e),n.__}function Bn(t){for(var e,n=[],r=function(){try{De(e)}catch(o){t?D.__e(o,{__:(e=e.__P)&&e.__v}):(e.__c=function(){throw o},n.push(e))}};e=st.shift();)r();st=n}function zo(){
var t;do for(Bn(1);t=Wn.shift();){var e=t.__H;if(t.__P&&e)try{e.__h.some(De),e.__h.some(Bt),e.__h=[]}catch(n){e.__h=[],D.__e(n,t.__v)}}while(st.length)}D.__k=Bn,
D.__r=function(t){An&&An(t);var e=t.__c,n=e.__H;n&&(Z==e?e.__h=[]:(n.__h.some(De),n.__h.some(Bt)),n.__h=[],n.__.some(function(r){r.__N&&(r.__=r.__N),r.u=r.__N=void 0})),
Z=e,Hn=0},D.diffed=function(t){In&&In(t);var e=t.__c;e&&e.__H&&(e.__H.__h.length&&On(Wn.push(e)),e.__H.__.some(function(n){n.u&&(n.__H=n.u)})),Z=null},D.__c=function(t,e){
e.some(function(n){try{n.__h.some(De),n.__h=n.__h.filter(function(r){return!r.__||Bt(r)})}catch(r){n.__h=[function(){throw r}]}}),Fn&&Fn(t,e)},D.unmount=function(t){
Dn&&Dn(t);var e,n,r=t.__c;r&&r.__H&&(r.__H.__.some(function(o){try{if(o.__P&&o.__c){if(n===void 0){for(n=t.__;n&&(!n.__c||!n.__c.__P);)n=n.__;n=n&&n.__c}o.__P=n,
On(st.push(o))}else De(o)}catch(i){e=i}}),r.__H=void 0,e&&D.__e(e,r.__v))};var zn=typeof requestAnimationFrame=="function";function Oo(t){var e=function(){clearTimeout(
n),zn&&cancelAnimationFrame(r),setTimeout(t)},n=setTimeout(e,35),r=zn&&requestAnimationFrame(e)}function On(t){t!=1&&Ln==D.requestAnimationFrame||((Ln=D.requestAnimationFrame)||
Oo)(zo)}function De(t){var e=t.__c;typeof e=="function"&&(t.__c=void 0,e())}function Bt(t){t.__c=t.__()}function Vt(t,e){return!t||t.length!=e.length||e.some(function(n,r){
return!jt(n,t[r])})}function Vn(t,e){return typeof e=="function"?e(t):e}function ut(t,e){document.cookie=`caps_${t}=${e}; max-age=31536000; samesite=strict`}function ze(t){let e=`caps_${t}=`;return document.cookie.split("; ").find(n=>n.
startsWith(e))?.slice(e.length)}function _e(t,e){let n=0;for(let r=0;r<e;++r)qn.has(t.kinds[r]??"")||++n;return qn.has(t.kinds[e]??"")?-1:n%6}var qn=new Set(["start","stop","evaluation_due","e\
dge_full","transfer_progress","gradient_ready","timer","crash","down","proposal","view"]),Oe=Object.values(V).filter(t=>typeof t=="number");function re(t){return A().
activities[t]??""}var qt,Un=[];function Ho(){let t=getComputedStyle(document.documentElement),e=n=>t.getPropertyValue(`--${n}`).trim();return{text:e("text"),muted:e(
"muted"),faint:e("faint"),line:e("line"),edge:e("edge"),background:e("background"),accent:e("accent"),activities:Oe.map(n=>e(V[n])),kinds:[1,2,3,4,5,6].map(n=>e(
`kind-${n}`)),series:[1,2,3,4,5,6,7,8].map(n=>e(`series-${n}`)),font:t.fontFamily}}function A(){return qt??=Ho(),qt}function Me(t){Un.push(t)}function Gn(){qt=void 0;
for(let t of Un)t()}matchMedia("(prefers-color-scheme: dark)").addEventListener("change",Gn);function pt(){let t=document.documentElement,e=getComputedStyle(t).
colorScheme==="dark";t.dataset.theme=e?"light":"dark",ut("theme",t.dataset.theme),Gn()}function Kn(){let t=ze("theme");t&&(document.documentElement.dataset.theme=
t)}var Yn=matchMedia("(prefers-reduced-motion: reduce)"),dt=[[0,34,78],[50,65,109],[87,93,109],[112,113,115],[138,134,120],[165,156,116],[195,179,105],[225,204,
85],[254,232,56]];function He(t){let e=Math.min(Math.max(t,0),1)*(dt.length-1),n=Math.min(Math.floor(e),dt.length-2),r=dt[n],o=dt[n+1];return`rgb(${r.map((s,a)=>Math.
round(s+(o[a]-s)*(e-n))).join(",")})`}function N(t,...e){let[,n]=lt(o=>o+1,0),r=t.state;return L(()=>(t.state!==r&&n(0),t.subscribe(o=>e.some(i=>o.has(i))&&n(0))),[t]),t.state}function Xn(){let[,t]=lt(
e=>e+1,0);L(()=>Me(()=>t(0)),[])}function Jn(t){let[e,n]=M({width:0,height:0});return jn(()=>{let r=t.current,o=new ResizeObserver(()=>n({width:r.clientWidth,height:r.
clientHeight}));return o.observe(r),()=>o.disconnect()},[]),e}function mt(t,e,n){let[r,o]=M({result:null,error:""});return L(()=>{let i=!0;if(!n)return;let s=setTimeout(
()=>{C("command",{recording:t,event:e,line:n}).then(a=>i&&o({result:a,error:""}),a=>i&&o({result:null,error:a.message}))},80);return()=>{i=!1,clearTimeout(s)}},
[t,e,n]),n?r:{result:null,error:""}}function We(t,e){let{recording:n,event:r,playing:o}=N(t,"recording","event","playing"),[i,s]=M(r);return!o&&i!==r&&s(r),mt(n,
o?i:r,e)}function ft(t,e,n){let{recording:r,event:o,playing:i}=N(t,"recording","event","playing","pinned"),[s,a]=M({response:null,error:""});return L(()=>{if(i)
return;let l=!0,d=setTimeout(()=>{let{first:u,nodes:m}=t.state.run;n(t.state,o<u?u+m.length-1:o).then(f=>l&&a({response:f,error:""}),f=>l&&a({response:null,error:f.
message}))},80);return()=>{l=!1,clearTimeout(d)}},[r,o,i,e]),s}var Wo=[["s",1e9],["ms",1e6],["\xB5s",1e3],["ns",1]];function Ut(t){return Wo.find(([,e])=>Math.abs(t)>=e)??["ns",1]}function P(t,e=0){let[n,r]=Ut(t),o=e>0?Math.
min(6,Math.max(0,Math.ceil(Math.log10(r/e)))):-1,i=t/r,s=o<0?String(Number(i.toPrecision(4))):i.toFixed(o);return t===0?"0":`${s} ${n}`}function F(t){if(t==null)
return"\u2013";if(Number.isInteger(t)&&Math.abs(t)<1e6)return String(t);let e=Math.abs(t);return e>=1e6||e<.001&&e>0?t.toExponential(2).replace("e+","e"):String(
Number(t.toPrecision(4)))}function Ce(t){for(let[e,n]of[["TB",1e12],["GB",1e9],["MB",1e6],["kB",1e3]])if(t>=n)return`${(t/n).toPrecision(3)} ${e}`;return`${t} B`}
function ee(t){return t.replaceAll("_"," ")}function ht(t){return t.charAt(0).toUpperCase()+t.slice(1)}function z(t,e){return t.nodes[e??-1]?.name??"all"}function gt(t,e,n,r){
let o=z(t,r);return r<0?V[n]:n===2?`waiting for ${o}`:n===6?`waiting for a timeout or timer${r===e?"":` of ${o}`}`:`${r===e?"own message":`message from ${o}`} i\
n flight (${V[n]})`}function bt(t,e){let n=i=>t.nodes.find(s=>s.id===i)?.name??`node ${i}`,o=e.source>=0&&e.source!==e.destination?` from ${n(e.source)}`:"";return`${n(
e.destination)} ${jo(e)}${o}`}function jo(t){return t.kind==="gradient_ready"?t.norm===null?"finished computing":"computed a gradient":t.kind==="start"?"started":
t.kind==="stop"?"stopped":t.kind==="evaluation_due"?"reported its model":t.kind==="crash"||t.kind==="down"?"went down":t.kind==="timer"?"handled a timer":t.kind===
"edge_full"?"waited for a full edge":t.kind==="transfer_progress"?"waited for a slow transfer":`received \u201C${ee(t.kind)}\u201D`}function Qn(t){let{protocol:e,
model:n,data:r}=t.scenario,o=new Map;for(let a of t.nodes)o.set(a.role,(o.get(a.role)??0)+1);let i=[...o].map(([a,l])=>`${l} ${a}${l===1?"":"s"}`).join(", "),s=[
e,n&&r?`${n} on ${r}`:n];return[i,...s,`${t.clock} clock`,P(t.end)].filter(Boolean).join(" \xB7 ")}function oe(t,e){let n=({name:s,fork:a})=>a?a.settings.join("\
, ")||"unchanged fork":s,r=s=>n(s)+(s.fork?` at ${P(s.fork.time)}`:""),o=t[e];if(!o)return"";for(let s of[n,r])if(t.filter(a=>s(a)===s(o)).length===1)return s(o);
let i=o.file.split("/").at(-2)??o.file;return o.fork?`${n(o)} (${i})`:i}var Y=t=>`${t}px`;var ce=7;function vt(t){let e=Math.floor(Math.log10(t));return[1,2,5,10].map(n=>+`${n}e${e}`).find(n=>n>=t*(1-1e-9))}function Gt(t,e,n){let r=Math.ceil(t/n-1e-9),
o=Math.floor(e/n+1e-9)-r+1;return Array.from({length:o},(i,s)=>Number(((r+s)*n).toPrecision(15)))}function Kt(t){return Math.max(0,Math.ceil(-Math.log10(t)-1e-9))}
function yt(t,e,n){let[r,o]=Ut(e),i=d=>vt(Math.max(1,(e-t)*d/Math.max(n,d))),s=(d,u)=>d===0?"0":`${(d/o).toFixed(Kt(u/o))} ${r}`,a=s(e,i(56)).length*ce,l=i(Math.
max(56,a+16,n/14));return Gt(Math.max(t,0),e,l).map(d=>({value:d,label:s(d,l)}))}function ie(t){let e=Number.POSITIVE_INFINITY,n=Number.NEGATIVE_INFINITY;for(let r of t)r!==null&&(e=Math.min(e,r),n=Math.max(n,r));return[e,n]}var Yt=t=>t.filter(
e=>e!==0).map(Math.abs);function tr(t){let e=Float64Array.from(Yt(t)).sort(),[n=1,r=1,o=1]=[0,e.length>>2,-1].map(i=>e.at(i));return o>100*r||o>1e6*n}function nr(t,e,n){
let r=Math.max(2,Math.floor(n)),[o,i]=ie(t);if(!e||o===0&&i===0)return Zn(t,r);if(o<=0)return Bo(t,r);if(i>=10*o)return er(o,i,r);let s=Zn(t,r).ticks.filter(a=>a.
value>0);return s.length<2?er(o,i,r):_t(s,Math.log10,o)}function _t(t,e,n=Number.POSITIVE_INFINITY){let[r,o]=ie(t.map(a=>a.value)),i=e(Math.min(r,n)),s=e(o)-i;return{
ticks:t,position:a=>(e(a)-i)/s}}var rr=t=>t>=.001&&t<1e6,or=t=>t.toExponential().replace("e+","e").replace(/e0$/,"");function ir(t,e,n){let r=Math.floor(t/n+1e-5),
o=Math.max(Math.ceil(e/n-1e-5),r+1);return Gt(r*n,o*n,n)}function Zn(t,e){let[n,r]=ie(t),o=Math.max(-n,r);r-n<=o*1e-6&&([n,r]=o===0?[0,1]:[Math.min(n,0),Math.max(
r,0)]);let i=t.every(Number.isInteger)?1:0,s=vt(Math.max(i,(r-n)/e)),a=o===0||rr(o),l=ir(n,r,s).map(d=>({value:d,label:a?d.toFixed(Kt(s)):or(d)}));return _t(l,d=>d)}
function sr(t){let e=Yt(t).every(rr);return t.map(n=>({value:n,label:e?String(n):or(n)}))}function ar(t,e,n){let[r,o]=[Math.log10(t),Math.log10(e)];return ir(r,
o,vt(Math.max(1,(o-r)/n)))}function er(t,e,n){let r=3*Math.log10(e/t)<n?[1,2,5]:[1],o=ar(t,e,n).flatMap(s=>r.map(a=>+`${a}e${s}`)),i=o.filter((s,a)=>(o[a+1]??1/0)>
t&&(o[a-1]??0)<e);return _t(sr(i.length>1?i:o),Math.log10)}function Bo(t,e){let[n,r]=ie(t),o=n<0&&r>0?2:1,[i,s]=ie(Yt(t)),a=ar(i,s,Math.max(1,e/o-1)),[l=0,d=1]=a,
u=(m,f)=>a.filter((p,g)=>(g===0?0:10**(a[g-1]??0))<f).map(p=>m*+`1e${p}`);return _t(sr([...u(-1,-n).reverse(),0,...u(1,r)]),m=>m&&Math.sign(m)*(Math.log10(Math.
abs(m))+d-2*l))}var Vo=Symbol.for("pv"),qo=0;function c(t,e,n,r,o,i){e||(e={});var s,a,l=e;if("ref"in l&&typeof t!="function")for(a in l={},e)a=="ref"?s=e[a]:l[a]=e[a];var d={type:t,props:l,key:n,ref:s,__k:null,
__:null,__b:0,__e:null,__c:null,constructor:Vo,__v:--qo,__i:-1,__u:0};return(o||i)&&(d.__source=o,d.__self=i),E.vnode&&E.vnode(d),d}function ue({label:t,close:e,children:n}){return c("div",{class:"backdrop",onClick:e,children:c("div",{role:"dialog","aria-modal":"true","aria-label":t,onClick:r=>r.
stopPropagation(),onKeyDown:r=>{r.key==="Escape"&&(r.stopPropagation(),e())},children:n})})}function lr({ended:t}){let[e,n]=M(!1);if(!t?.status)return null;let{status:r,text:o,warnings:i=[]}=t,s=i.length;if(r==="ok"&&s===0)return null;let a=()=>n(!1);return c(
I,{children:[c("button",{type:"button",class:"run-status",onClick:()=>n(!0),children:[r,s>0&&`, ${s} ${s===1?"warning":"warnings"}`]}),e&&c(ue,{label:"Run statu\
s",close:a,children:[c("h2",{children:["Status: ",r]}),c("ul",{class:"run-warnings",children:[o&&c("li",{children:o}),i.map(l=>c("li",{children:l}))]}),c("butto\
n",{type:"button",ref:l=>l?.focus(),onClick:a,children:"Close"})]})]})}function Uo(t){return t.problem?t.problem:t.state===0?`Loading: ${t.events} events so far\u2026`:t.state===1?"":t.ended?t.ended.text:"Incomplete recording: the \
run did not finish."}function ur({store:t,open:e,tour:n}){let{run:r,recordings:o,recording:i,error:s,tour:a}=N(t,"run","revision","recording","recordings","erro\
r","help","tour"),l=s||Uo(r);return c("header",{children:[o.length>1?c("select",{"aria-label":"Recording",value:i,onChange:d=>e(Number(d.currentTarget.value)),children:o.
map((d,u)=>c("option",{value:u,title:d.file,children:oe(o,u)}))}):c("h1",{title:r.file,children:r.name}),c("p",{class:"muted",children:Qn(r)}),r.scenario.target_note&&
c("p",{class:"muted",title:r.scenario.target_note,children:r.scenario.target_note}),l&&c("p",{class:"status",role:"status",title:l,children:l}),c(lr,{ended:r.ended}),
n&&a===null&&c("button",{type:"button",class:"start-tour",onClick:n,children:"Take a one-minute tour"}),c("button",{type:"button",title:"Time per node and busie\
st links (b)",onClick:()=>t.set({breakdown:!0}),children:"Time breakdown"}),c("button",{type:"button",class:"plain","aria-label":"Toggle dark mode",title:"Toggl\
e dark mode",onClick:pt,children:"\u25D0"}),c("button",{type:"button",class:"plain","aria-label":"Help",title:"Help (?)",onClick:()=>t.set({help:!t.state.help}),
children:"?"})]})}var Go=1.5;function je(t,e){let{speed:n,run:r}=t.state,o=n*Go**e;t.set({speed:Math.min(Math.max(o,r.pace/1e3),Math.max(r.end,1))})}function dr({
store:t,cursor:e,player:n}){let{playing:r,speed:o,run:i,following:s}=N(t,"playing","speed","run","revision","following"),a=(l,d,u,m="plain")=>c("button",{type:"\
button",class:m,"aria-label":l,title:l,onClick:u,children:d});return c("div",{class:"playback",role:"toolbar","aria-label":"Playback",children:[a("Previous roun\
d (shift \u2190)","\xAB",()=>{e.go("back round")}),a("Previous event (\u2190)","\u2039",()=>{e.go("back")}),c("button",{type:"button",class:"play",title:"space",
disabled:i.events===0,onClick:()=>n.toggle(),children:r?"Pause":"Play"}),a("Next event (\u2192)","\u203A",()=>{e.go("step")}),a("Next round (shift \u2192)","\xBB",
()=>{e.go("step round")}),c("span",{class:"speed",children:[a("Slower (,)","\u2212",()=>je(t,-1)),c("output",{"aria-label":"Speed",children:[P(Number(o.toPrecision(
2))),"/s"]}),a("Faster (.)","+",()=>je(t,1))]}),c("span",{class:"space"}),i.state===1&&c("button",{type:"button",class:"live","aria-pressed":s,title:"Follow the\
 live run (l)",onClick:()=>ot(t),children:"live"}),c(Ko,{store:t})]})}function Ko({store:t}){let{time:e,run:n}=N(t,"time","run","revision");return c("output",{class:"\
clock","aria-label":"Run time",children:[P(e,n.pace/10)," ",c("span",{class:"muted",children:["/ ",P(n.end)]})]})}var cr=16,Yo={computing:"Computing a gradient",
waiting:"Waiting for the work of another node",latency:"Waiting for a message that is crossing the latency of its route",transfer:"Waiting for a message that is\
 being transmitted or queued",timer:"Waiting for a timer, such as the timeout for a lost message",idle:"Not started, finished, or not sampled for a round",down:"\
Crashed or stopped"};function pr({store:t}){let{colorMetric:e,run:n,moment:r,edges:o,grouped:i}=N(t,"colorMetric","run","revision","moment","edges","grouped"),[
s,a]=ie(r?.values??[]),l=n.kinds.map((u,m)=>[u,_e(n,m)]).filter(([,u])=>u>=0).slice(0,6),d=u=>{let m=n.nodes.findIndex(f=>f.id===u);m>=0&&t.set({node:m})};return c(
"div",{class:"legend",children:[c("select",{"aria-label":"Node color",value:e,onChange:u=>t.set({colorMetric:u.currentTarget.value}),children:[c("option",{value:"",
children:"activity"}),n.metrics.map(u=>c("option",{value:u,children:ee(u)}))]}),e?c("span",{class:"scale",children:[Number.isFinite(s)?F(s):"no value yet"," ",c(
"i",{class:"ramp"})," ",Number.isFinite(a)?F(a):""]}):Object.entries(Yo).map(([u,m])=>c("span",{title:m,children:[c("i",{class:u})," ",u]})),l.map(([u,m])=>c("s\
pan",{children:[c("i",{class:`message kind-${m+1}`})," ",ee(u)]})),c("select",{"aria-label":"Edge width",value:o,onChange:u=>t.set({edges:u.currentTarget.value}),
children:[c("option",{value:"bytes",children:"edges by bytes"}),c("option",{value:"latency",children:"edges by latency"})]}),n.nodes.length>cr&&c("label",{children:[
c("input",{type:"checkbox",checked:i,onChange:u=>t.set({grouped:u.currentTarget.checked})})," ","group nodes"]}),n.nodes.length>cr&&c("input",{type:"number","ar\
ia-label":"Find a node",placeholder:"find node",onInput:u=>d(u.currentTarget.valueAsNumber)})]})}var mr=["compute","transfer","latency","waiting","offline","unsampled"],Xo=6,fr=t=>`${(100*t).toFixed(1)}%`;function Jo({overview:t,nodes:e}){let n=Math.max(...t.
map(o=>o.total)),r=mr.filter(o=>t.some(i=>i[o]>0));return c(I,{children:[c("p",{class:"presets",children:r.map(o=>c("span",{children:[c("i",{class:`part-${o}`}),
" ",o]}))}),c("table",{"aria-label":"Time per node",children:t.map(o=>c("tr",{children:[c("td",{children:o.name}),c("td",{class:"stack",children:mr.filter(i=>o[i]>
0).map(i=>c("span",{class:`part-${i}`,style:{width:`${100*o[i]/n}%`},title:`${i}: ${P(1e9*o[i])} (${fr(o[i]/o.total)})`}))}),c("td",{class:"number",children:P(1e9*
o.total)})]}))}),t.length<=e.length&&c("p",{class:"muted",children:"Shows only the busiest and the most idle nodes."})]})}function Qo({links:t}){return c("table",
{"aria-label":"Busiest links",children:[c("tr",{children:[c("th",{children:"link"}),["Mbit/s","traffic","utilization"].map(e=>c("th",{class:"number",children:e}))]}),
t.slice(0,Xo).map(e=>c("tr",{children:[c("td",{children:e.name}),c("td",{class:"number",children:F(8*e.capacity/1e6)}),c("td",{class:"number",children:Ce(Math.round(
e.bytes))}),c("td",{class:"number",children:fr(e.utilization)})]}))]})}function Zo({recording:t}){let[e,n]=M(null);return L(()=>{C("breakdown",{recording:t}).then(
n,n)},[]),e===null?c("p",{class:"muted",children:"Analyzing\u2026"}):e instanceof Error?c("p",{class:"error",children:e.message}):c(I,{children:[e.findings.map(
r=>c("p",{children:r})),e.overview.length>0&&c(Jo,{...e}),e.links.length>0&&c(Qo,{...e}),e.notes.map(r=>c("p",{class:"muted",children:r}))]})}function hr({store:t}){
let{breakdown:e,recording:n}=N(t,"breakdown","recording");if(!e)return null;let r=()=>t.set({breakdown:!1});return c(ue,{label:"Time breakdown",close:r,children:c(
"div",{class:"breakdown",children:[c("h2",{children:"Time breakdown"}),c(Zo,{recording:n},n),c("button",{type:"button",autofocus:!0,onClick:r,children:"Close"})]})})}function xe({role:t}){return t==="server"||t==="site"}function de(t,e){return t.nodes.flatMap((n,r)=>n.role===e?r:[])}function xt(t){let e=new Map;for(let[r,o]of t.
edges)t.nodes[o]?.role==="site"&&e.set(r,o);let n=new Map;return t.nodes.forEach((r,o)=>{if(xe(r))return;let i=e.get(o)??-1;n.has(i)||n.set(i,[]),n.get(i)?.push(
o)}),n}function wt(t){let e=de(t,"server"),n=t.nodes.length>8?t.stragglers:[];return[...new Set([...e.slice(0,1),...n.slice(0,3).map(([r])=>r),...e,...de(t,"sit\
e"),...t.nodes.keys()])]}function kt(t,e){return t.stragglers.find(([n])=>n===e)?.[1]}var ei=8,ti=6,ni=1e3;function St({recordings:t,recording:e}){let n=o=>t[o]?.name==="tour",r=t[e]?.fork?.parent;return[...t.keys()].filter(o=>o!==e&&n(o)===n(e)).
sort((o,i)=>+(i===r)-+(o===r)).slice(0,ti-1)}function Mt(t,e){let n=new Set,r="";for(let o of[t.recording,...St(t)].sort((i,s)=>i-s))if(o<=e){let i=o;for(;n.has(
pe(i));)++i;n.add(r=pe(i))}return r}function pe(t){let{series:e}=A();return e[t%e.length]??""}function Te({run:t},e){return e.recordings.length===1&&t.nodes.length<=
ei}function gr(t,e){return e.recordings.flatMap(n=>t[n]?.fork?.time??[])}function br(t,e){let n=St(t).filter(i=>!e.includes(i)),[r,o]=M({});return L(()=>{let i=!0,
s=async l=>{let d=await C("growth",{recording:l});i&&(o(u=>({...u,[l]:d})),d.state!==2&&setTimeout(a,ni,l))},a=l=>{s(l).catch(()=>{})};return n.forEach(a),()=>{
i=!1}},[n.join()]),{recordings:[t.recording,...n],end:Math.max(1,t.run.end,...n.map(i=>r[i]?.end??0)),revision:[t.revision,t.run.state,...n.map(i=>[r[i]?.events,
r[i]?.state])].join()}}function Xt(t,{end:e}){return{metric:t,from:0,to:e,columns:700}}function vr(t,e){let[n,r]=M({}),o=ct(()=>[],[]);return L(()=>{if(e)for(let i of t.
recordings){let s=a=>r(l=>({...l,[i]:a}));(o[i]??=new B("states",s,a=>s(a))).request({recording:i})}},[e,JSON.stringify(t)]),n}function yr(t,e,n){let[r,o]=M({}),
i=ct(()=>t.recordings.map((d,u)=>{let m=f=>o(p=>({...p,[n]:{...p[n],[u]:f}}));return new B("curves",m,()=>m(null))}),[n,t.recordings.length]),a=n==="loss"&&t.run.
nodes[0]?.role==="client"?[]:de(t.run,"server"),l=Te(t,e)?[]:[t.node??0,...a.slice(0,1)];return L(()=>{for(let d of e.recordings)i[d]?.request({recording:d,nodes:l,
...Xt(n,e)})},[i,JSON.stringify([e,l])]),r[n]??{}}function ri(t){let e=null;return t.map(n=>n===null?null:(e=e===null?n:.9*e+.1*n,e))}function _r(t,e,n,r){let{run:o,
node:i,recordings:s}=t,a=r?ri:u=>u,[l]=de(o,"server"),d={lines:[],band:null,nonFinite:[]};for(let u of[...e.recordings].reverse()){let m=n[u];if(!m)continue;let{
times:f,spread:p}=m,g=Mt(t,u),v=m.curves.find(y=>i!==null&&y.node===i),h=y=>d.lines.push({...y,times:f,values:a(y.values)});if(Te(t,e)){for(let y of[...m.curves].
reverse())h({label:z(o,y.node),color:pe(y.node??0),emphasis:v?y===v?"strong":"faint":"normal",values:y.values});for(let[y,w]of m.non_finite)d.nonFinite.push({time:y,
color:pe(w??0)});continue}let b=p.count>1?p.aggregation:p.of,_=v?z(o,i):b,x=m.curves.find(y=>y.node===l&&y!==v);x&&p.count>1&&e.recordings.length===1&&h({label:z(
o,x.node),color:pe(g===pe(0)?1:0),emphasis:"normal",values:x.values}),h({label:e.recordings.length>1?`${oe(s,u)}, ${_}`:_,color:g,emphasis:"strong",values:v?.values??
p.middle}),u===t.recording&&p.count>1&&(d.band={of:p.of,color:g,times:f,low:a(p.low),high:a(p.high)});for(let y of new Set(m.non_finite.map(([w])=>w)))d.nonFinite.
push({time:y,color:g})}return d}function xr(t,e){let n=e.curves.map(o=>z(t,o.node)),r=e.times.map((o,i)=>[o/1e9,...e.curves.map(s=>s.values[i]??"")].join(","));return[["seconds",...n].join(","),
...r,""].join(`
`)}function wr(t){let e=t.cloneNode(!0),n=16,r=t.height.baseVal.value;for(let o of t.querySelectorAll("title")){let i=document.createElementNS(e.namespaceURI,"t\
ext");i.textContent=o.textContent,i.setAttribute("x","16"),i.setAttribute("y",String(r+=n));let s=o.parentElement?.getAttribute("stroke");s&&i.setAttribute("fil\
l",s),e.append(i)}for(let o of[e,e.querySelector("rect")])o?.setAttribute("height",String(r+n));return new XMLSerializer().serializeToString(e)}function Jt(t,e,n){
let r=document.createElement("a");r.href=URL.createObjectURL(new Blob([t],{type:e})),r.download=n,r.click(),setTimeout(()=>URL.revokeObjectURL(r.href),1e3)}function oi({store:t,cursor:e,other:n}){let{recording:r,recordings:o,run:i}=t.state,[s,a]=M(null);if(L(()=>{let g=!0;return a(null),i.state===2&&Promise.all([C(
"apart",{recording:r,other:n}),C("apart",{recording:n,other:r})]).then(v=>g&&a(v)).catch(()=>{}),()=>{g=!1}},[i,n]),!s)return null;let[l,d]=s,u=i.first+2*i.nodes.
length;if(l.event!==null&&l.event<u)return null;let m=oe(o,n);if(l.event===null)return c("span",{children:["identical to ",m]});if(l.time===null)return c("span",
{children:["ends before ",m]});let f=Math.min(l.time,d.time??l.time),p=()=>{if(f===l.time)return void e.go(`goto ${l.event}`);t.set({playing:!1}),e.scrub(f),e.show(
f)};return c("button",{type:"button",class:"link",title:`Go to the first difference from ${m}`,onClick:p,children:["first difference at ",P(f)]})}function ii({store:t,
cursor:e}){let{recording:n,recordings:r}=t.state,o=r[n]?.fork;if(!o)return null;let i=o.settings.join(", ");return c("span",{class:"branch-point",title:i,children:[
c("button",{type:"button",class:"link",title:`Go to event ${o.event}, the last one shared with the parent`,onClick:()=>{e.go(`goto ${o.event}`)},children:["fork\
ed at ",P(o.time)]}),o.parent===null&&" (parent not found)",i&&`: ${i}`]})}function kr({series:{lines:t,band:e},overlay:n}){let r=n.recordings.length>1?t.slice(
-1):[...t];return c("div",{class:"chart-legend series",children:[r.reverse().map(({color:o,label:i})=>c("span",{children:[c("i",{style:{background:o}})," ",i]})),
e&&c("span",{children:[c("i",{class:"band",style:{background:e.color}})," range of"," ",e.of]})]})}function Sr({store:t,cursor:e,overlay:n,hidden:r,setHidden:o}){
let{state:i}=t,{run:s,node:a,recording:l,recordings:d}=i,u=St(i),m=p=>c("i",{style:{background:p}}),f=p=>o(r.includes(p)?r.filter(g=>g!==p):[...r,p]);return c("\
div",{class:"chart-legend",children:[n.recordings.length>1&&c("span",{children:[m(Mt(i,l))," ",oe(d,l)]}),u.map(p=>c("button",{type:"button",class:r.includes(p)?
"off":"",title:`Show or hide ${d[p]?.file}`,onClick:()=>f(p),children:[m(Mt(i,p))," ",oe(d,p),p===d[l]?.fork?.parent&&" (parent)"]})),Te(i,n)&&s.nodes.map((p,g)=>c(
"button",{type:"button","aria-current":g===a,onClick:()=>t.set({node:g===a?null:g}),children:[m(pe(g))," ",p.name]})),c(ii,{store:t,cursor:e}),u[0]!==void 0&&c(
oi,{store:t,cursor:e,other:u[0]})]})}var si=22,ai=25;function Mr({lines:t,band:e}){return[...t.map(n=>n.values),e?.low??[],e?.high??[]].flat().filter(n=>n!==null)}function Cr({width:t,height:e},n,r,o,i){
let[s,a]=[i?28:16,e-22],l=Math.min(8,(a-s)/si),d=nr(n.length>0?n:[0],r,l),m=Math.max(5,...d.ticks.map(f=>f.label.length))*ce+14;return{width:t,height:e,left:m,right:t-
24,top:s,bottom:a,end:o,scale:d}}function Qt({left:t,right:e,end:n},r){return t+Math.min(Math.max(r,0),n)/n*(e-t)}function Tr({frame:t,series:e,branches:n,title:r,
svg:o}){let{width:i,height:s,left:a,right:l,top:d,bottom:u,end:m,scale:f}=t,p=A(),g=y=>Qt(t,y),v=y=>u-f.position(y)*(u-d),h=(y,w)=>w.flatMap((S,R)=>S===null?[]:
`${g(y[R]??0).toFixed(1)} ${v(S).toFixed(1)}`),b=({label:y,color:w,emphasis:S,times:R,values:$})=>{let k=h(R,$);return c("g",{stroke:w,opacity:S==="faint"?.3:1,
children:[c("title",{children:y}),c("path",{class:"line",d:k.length>0?`M${k.join("L")}`:"","stroke-width":S==="strong"?1.6:1.2}),k.length<ai&&c("path",{d:k.map(
T=>`M${T}h0`).join(""),"stroke-width":5})]})},{band:_}=e,x=(y,w)=>!n.slice(0,w).some(S=>Math.abs(g(S)-g(y))<30);return c("svg",{ref:o,width:i,height:s,role:"img",
"font-family":p.font,"font-size":11,fill:p.muted,children:[c("title",{children:r}),c("rect",{width:i,height:s,fill:p.background}),c("g",{class:"y-axis","text-an\
chor":"end",children:f.ticks.map(({value:y,label:w})=>[c("path",{d:`M${a} ${v(y)}H${l}`,stroke:p.line}),c("text",{x:a-8,y:v(y)+4,children:w})])}),c("g",{class:"\
x-axis","text-anchor":"middle",children:yt(0,m,l-a).map(({value:y,label:w})=>[c("path",{d:`M${g(y)} ${u}v4`,stroke:p.faint}),c("text",{x:Math.min(g(y),i-w.length*
ce/2),y:u+17,children:w})])}),_&&h(_.times,_.high).length>0&&c("path",{d:`M${[...h(_.times,_.high),...h(_.times,_.low).reverse()].join("L")}Z`,fill:_.color,opacity:.2}),
c("g",{fill:"none","stroke-linejoin":"round","stroke-linecap":"round",children:[e.lines.map(b),e.nonFinite.map(({time:y,color:w})=>c("path",{class:"non-finite",
d:`M${g(y)} ${d-13}l5 9h-10z`,fill:w}))]}),n.map((y,w)=>c("g",{class:"branch",children:[c("path",{d:`M${g(y)} ${d-3}V${u}`,stroke:p.text,"stroke-dasharray":"4 3"}),
x(y,w)&&c("text",{x:g(y),y:d-6,"text-anchor":"middle",fill:p.text,children:"fork"})]}))]})}var li=4;function ci({times:t,values:e},n){let r=null,o=Number.POSITIVE_INFINITY;return e.forEach((i,s)=>{let a=Math.abs((t[s]??0)-n);i!==null&&a<o&&([r,o]=[i,a])}),
r}function Pr({store:t,cursor:e,frame:n,lines:r}){let{time:o,window:i,hover:s}=N(t,"time","window","hover"),[a,l]=M(null),[d,u]=M(!1),{left:m,right:f,top:p,bottom:g,
end:v}=n,h=y=>Qt(n,y)-m,b=y=>Math.min(Math.max(y.offsetX/(f-m),0),1)*v,_=(y,w)=>({left:Y(h(Math.min(y,w))),width:Y(Math.max(2,Math.abs(h(w)-h(y))))}),x=y=>{if(a===
null)return;let w=b(y);if(l(null),Math.abs(h(w)-h(a))>=li)return e.window([Math.min(w,a),Math.max(w,a)]);t.set({playing:!1}),e.scrub(w),e.show(w)};return c("div",
{class:"plot-area",style:{left:Y(m),top:Y(p),width:Y(f-m),height:Y(g-p)},onPointerDown:y=>{y.button===0&&(y.currentTarget.setPointerCapture(y.pointerId),l(b(y)))},
onPointerMove:y=>{u(!0),t.set({hover:b(y)})},onPointerUp:x,onPointerCancel:()=>l(null),onPointerLeave:()=>{u(!1),t.set({hover:null})},children:[(i[0]>0||i[1]<v)&&
c("div",{class:"window",style:_(...i)}),a!==null&&c("div",{class:"selection",style:_(a,s??a)}),s!==null&&c("div",{class:"hover",style:{left:Y(h(s))}}),c("div",{
class:"playhead",style:{translate:Y(h(o))}}),d&&s!==null&&a===null&&c("div",{class:"readout",style:s>v/2?{left:Y(4)}:{right:Y(4)},children:[c("span",{children:P(
s)}),c("span",{}),[...r].reverse().map(y=>[c("span",{children:[c("i",{style:{background:y.color}})," ",y.label]}),c("span",{class:"number",children:F(ci(y,s))})])]})]})}var Er=t=>t===q?"protocol state\u2026":ee(t);function Rr({store:t,cursor:e}){let n=N(t,"run","revision","recordings","metrics","node","expanded");Xn();let{run:r,
metrics:o,expanded:i}=n,[s,a]=M(!1),[l,d]=M([]),u=br(n,l),m=vr(u,o.some(_=>_.startsWith(q))),f=m[n.recording],g=(f instanceof Error?[]:f?.names??[]).map(_=>q+_),
[v=q]=g;L(()=>{if(v===q||!o.includes(q))return;let _=o.map(x=>x===q?v:x);t.set({metrics:[...new Set(_)]})},[v,o]);let h=[...r.metrics,...g];g.length===0&&n.capabilities.
exact&&r.events>0&&h.push(q);let b=h.filter(_=>!o.includes(_));return c(I,{children:[c("div",{class:"chart-toolbar",children:[c("select",{"aria-label":"Add a me\
tric",value:"",disabled:b.length===0,onChange:_=>t.set({metrics:[_.currentTarget.value,...o]}),children:[c("option",{value:"",hidden:!0,children:"Add a metric"}),
b.map(_=>c("option",{value:_,children:Er(_)}))]}),c("span",{class:"space"}),c("button",{type:"button",class:"plain","aria-pressed":s,onClick:()=>a(!s),children:"\
smooth"}),c("button",{type:"button",class:"plain",title:"Give the charts the whole window (c)","aria-pressed":i,onClick:()=>t.set({expanded:!i}),children:"expan\
d"})]}),c(Sr,{store:t,cursor:e,overlay:u,hidden:l,setHidden:d}),c("div",{class:"chart-list",children:o.map(_=>c(di,{store:t,cursor:e,overlay:u,metric:_,smooth:s,
offered:h,states:m},_))})]})}function ui(t){return t?t instanceof Error?t.message:t.names.length>0?"":"The protocol declares no state.":"Re-executing the run\u2026"}
function di({store:t,cursor:e,overlay:n,metric:r,smooth:o,offered:i,states:s}){let{state:a}=t,{run:l,recording:d,recordings:u,metrics:m}=a,f=se(null),p=se(null),
g=Jn(f),[v,h]=M(null),b=r.startsWith(q),_=s[d],x=b&&!(_ instanceof Error)&&_?.norms.includes(r.slice(q.length)),y=n.revision+(b?JSON.stringify(s):""),w=yr(a,{...n,
revision:y},r),S=_r(a,n,w,o),R=Mr(S),$=v??tr(R),k=!Te(a,n),T=Cr(g,R,$,n.end,k),K=R.length+S.nonFinite.length===0,H=w[d]?.non_finite[0],O=`${l.name}-${r}`,fe=(...Q)=>t.
set({metrics:m.flatMap(Ge=>Ge===r?Q:Ge)}),W=()=>C("curves",{recording:d,...Xt(r,n)}).then(Q=>Jt(xr(l,Q),"text/csv",`${O}.csv`)).catch(e.onError),J=()=>p.current&&
Jt(wr(p.current),"image/svg+xml",`${O}.svg`),ne=(Q,Ge,To)=>c("button",{type:"button",class:"plain",title:Ge,onClick:To,children:Q});return c("section",{class:"c\
hart","aria-label":r,children:[c("div",{class:"chart-toolbar",children:[c("select",{"aria-label":"Metric",value:r,onChange:Q=>fe(Q.currentTarget.value),children:[
...new Set([...i,r])].filter(Q=>Q===r||!m.includes(Q)).map(Q=>c("option",{value:Q,children:Er(Q)}))}),x&&c("span",{class:"muted",children:"norm"}),H&&c("button",
{type:"button",class:"link error",title:`Go to the first NaN or infinity, at ${P(H[0])}`,onClick:()=>{e.go(`goto ${H[2]}`)},children:"\u25B2 NaN or inf"}),c("sp\
an",{class:"space"}),c("button",{type:"button",class:"plain",title:"Logarithmic y axis","aria-pressed":$,onClick:()=>h(!$),children:"log"}),ne("CSV","Export the\
 data",W),ne("SVG","Export the chart",J),ne("\xD7","Remove the chart",()=>fe())]}),c("div",{class:"plot",ref:f,children:[!K&&k&&c(kr,{series:S,overlay:n}),K&&d in
w&&c("p",{children:b&&ui(_)||"No data for this metric."}),!K&&g.width>0&&c(I,{children:[c(Tr,{frame:T,series:S,svg:p,branches:gr(u,n),title:`${ee(r)}, ${l.name}`}),
c(Pr,{store:t,cursor:e,frame:T,lines:S.lines})]})]})]})}var Ct=class{constructor(e){this.store=e;this.#e=new B("moment",(n,r)=>{let{playing:o,event:i,time:s}=this.store.state,a="time"in r;this.store.set({moment:n}),a&&
(o||s===r.time)?this.store.set({event:n.event??this.start}):!a&&i!==(n.event??this.start)&&this.refresh()},this.onError),e.subscribe(n=>{n.has("colorMetric")&&this.
refresh()})}store;#e;#n=!1;#t=Promise.resolve();get start(){return this.store.state.run.first-1}onError=e=>{this.store.set({error:e instanceof Error?e.message:String(
e),playing:!1})};refresh(){let{recording:e,event:n,colorMetric:r}=this.store.state;this.#e.request({recording:e,event:n>=this.store.state.run.first?n:-1,metric:r})}scrub(e){
let{recording:n,run:r,colorMetric:o}=this.store.state,i=Math.round(Math.min(Math.max(e,0),r.end));this.store.set({time:i,following:!1}),this.#e.request({recording:n,
time:i,metric:o})}follow(e){let{recording:n,colorMetric:r}=this.store.state;this.store.set({time:e}),this.#e.request({recording:n,time:Math.floor(e),metric:r})}async visit(e){
await this.command(e<=this.start?"goto start":`goto ${e}`)}command(e){let n=this.#t.then(()=>this.#i(e));return this.#t=n.then(()=>{},()=>{}),n}async#i(e){let{recording:n,
event:r,run:o}=this.store.state;this.#n=!0;try{let i=await C("command",{recording:n,event:r,line:e}),s=i.answer.event;return(i.position!==r||s?.sequence===r)&&this.#r(
i,o),i}finally{this.#n=!1}}async go(e){if(!this.#n)try{let n=await this.command(e);n.answer.note?this.store.set({error:n.answer.note}):this.store.set({error:""})}catch(n){
this.onError(n)}}#r(e,n){let r=e.answer.event?.time??0;this.store.set({event:e.position,time:r,playing:!1,following:!1}),this.show(e.position<n.first?0:r),this.
refresh()}show(e){let[n,r]=this.store.state.window;if(e>=n&&e<=r)return;let o=r-n;this.window([e-o/4,e+o*3/4])}window([e,n]){let{end:r}=this.store.state.run,o=r/
50,i=Math.min(Math.max(n-e,1e3),r+2*o),s=Math.min(Math.max(e,-o),r+o-i);this.store.set({window:[Math.floor(s),Math.ceil(s+i)]})}zoom(e,n=this.store.state.time){
let[r,o]=this.store.state.window;this.window([n-(n-r)*e,n+(o-n)*e])}async why(e=this.store.state.event){let{recording:n,run:r}=this.store.state;if(e===null||e<r.
first)return this.store.set({chain:[]});try{let o=await C("command",{recording:n,event:e,line:`why ${e} ${Tt}`}),i=o.answer.chain.map(s=>s.sequence);this.store.
set({chain:i}),me.set(e,o.answer.chain)}catch(o){this.onError(o)}}},Tt=200,me=new Map;function $r({store:t,cursor:e,player:n}){let{recording:r,event:o,run:i,playing:s,chain:a,capabilities:l,pinned:d}=N(t,"recording","event","run","playing","chain",
"revision","pinned"),{result:u,error:m}=mt(r,o,s||i.events===0?"":"where");if(i.events===0)return c("section",{children:c("p",{class:"muted",children:i.state===
2?`This recording contains only metrics (recording.level = "${i.level}").`:"No events yet. Events of a multi-process run appear when it finishes."})});if(s)return c(
pi,{store:t,player:n});let f=u?.answer.event;if(o<i.first||u&&!f)return c("section",{children:[c("h2",{children:"Start"}),c("p",{class:"muted",children:["Press ",
c("kbd",{children:"space"})," to play or ",c("kbd",{children:"\u2192"})," to step to the first event. Press ",c("kbd",{children:"/"})," to search."]}),i.ended?.
text&&c("p",{class:"note outcome",children:i.ended.text})]});if(m)return c("p",{class:"error",children:m});if(!f)return null;let p=u?.answer.notes??[],g=a.at(-1)===
o,v=d?.recording===r&&d.event===o;return c("section",{"aria-live":"polite",children:[c("h2",{children:ht(bt(i,f))}),c("p",{class:"muted",children:["event ",f.sequence,
" of ",i.events," \xB7 ",P(f.time)]}),c(mi,{event:f}),l.exact&&c(fi,{recording:r,event:f}),p.map(h=>c("p",{class:"note",children:h.text})),c("button",{type:"but\
ton",class:g?"on":"","aria-pressed":g,onClick:()=>{e.why(g?null:o)},children:["Causes ",c("kbd",{children:"w"})]})," ",l.fork&&c("button",{type:"button",onClick:()=>t.
set({forking:!0}),children:["Fork ",c("kbd",{children:"f"})]})," ",c("button",{type:"button","aria-pressed":v,title:"Pin this event as a baseline for comparison\
s (p)",onClick:()=>Zt(t),children:"Pin"}),a.length>0&&c(hi,{store:t,cursor:e})]})}function Zt(t){let{pinned:e,recording:n,event:r}=t.state,o=e?.recording===n&&e.
event===r;t.set({pinned:o?null:{recording:n,event:r}})}function pi({store:t,player:e}){let{moment:n,run:r,time:o}=N(t,"moment","time"),i=r.nodes.map((a,l)=>e.activityAt(
l,o)[0]),s=a=>i.filter(l=>l===a).length;return c("section",{children:[c("h2",{children:P(o,r.pace/10)}),c("p",{class:"muted",children:["event ",n?.event??0," of\
 ",r.events]}),c("dl",{children:Oe.map(a=>[c("dt",{children:V[a]}),c("dd",{children:s(a)})])})]})}function mi({event:t}){let e=t.source>=0&&t.source!==t.destination,
n=[["latency",e&&t.sent!==null?P(t.time-t.sent):null],["compute time",!e&&t.kind==="gradient_ready"&&t.sent!==null?P(t.time-t.sent):null],["size",e&&t.bytes>0?Ce(
t.bytes):null],["staleness",t.staleness===null?null:String(t.staleness)],["loss",t.loss===null?null:F(t.loss)],["gradient norm",t.norm===null?null:F(t.norm)],["\
local step",String(t.node_step)]];return c("dl",{children:n.map(([r,o])=>o!==null&&[c("dt",{children:r}),c("dd",{children:o})])})}function fi({recording:t,event:e}){
let[n,r]=M(!1),o=e.source>=0&&e.source!==e.destination,i=n&&o?"show message":"",{result:s,error:a}=mt(t,e.sequence,i);if(!o)return null;let l=s?.position===e.sequence,
d=l?s.answer.fields:[],u=m=>m.description??(m.shape!=="[]"?`${m.shape}, norm ${F(m.norm)}`:Number.isInteger(m.mean)?m.mean:F(m.mean));return c("details",{open:n,
onToggle:m=>r(m.currentTarget.open),children:[c("summary",{children:"Fields"}),d.length===0&&c("p",{class:"muted",children:a||(l?"None.":"Re-executing\u2026")}),
c("dl",{children:d.map(m=>[c("dt",{children:m.name}),c("dd",{children:u(m)})])})]})}function hi({store:t,cursor:e}){let{chain:n,event:r}=t.state,o=me.get(n.at(-1))??
[],i=new Map;for(let s of[...o].reverse()){let l=`${s.source>=0&&s.source!==s.destination?`${s.source} \u2192 ${s.destination}`:s.destination} ${ee(s.kind)}`,d=i.
get(l)??{latest:s,count:0};++d.count,i.set(l,d)}return c("ol",{class:"chain","aria-label":"causes, latest first",children:[[...i].map(([s,{latest:a,count:l}])=>c(
"li",{children:c("button",{type:"button",class:"row","aria-current":a.sequence===r,onClick:()=>{e.go(`goto ${a.sequence}`)},children:[c("span",{class:"time",children:P(
a.time)}),c("span",{children:[s,l>1&&c("span",{class:"muted",children:[" \xD7 ",l]})]})]})})),o.length===Tt&&c("li",{class:"muted",children:["among the latest ",
Tt," causes"]})]})}var gi={ns:1e-6,us:.001,ms:1,s:1e3,min:6e4,h:36e5};function Nr(t){let[,e,n=""]=/^(.*?) *([a-z]+)$/.exec(String(t))??[];return Number(e)*(gi[n]??Number.NaN)}var tn=t=>Number(
t.toPrecision(12));function en(t,e,n,r,o){return n||e.trace?{name:`${o} ms latency ${r}`,setting:`${t}.latency=${o}ms
${t}.trace=""`}:{name:`${o} ms more latency ${r}`,setting:`${t}.latency=${tn(Nr(e.latency)+o)}ms`}}function bi({run:t},{link:e={},edge:n=[]},r){let o=t.clock===
"real",i=o?[]:n,s=(g,v)=>[v("link",e),...i.filter(h=>g.some(b=>b in h)).map(h=>v(`edge.${h.from}-${h.to}`,{...e,...h}))].join(`
`),a=[{name:"20% more message loss",setting:s(["message_loss"],(g,{message_loss:v})=>{let h=Math.min(1,tn(Number(v)+.2));return`${g}.message_loss=${h}`})},{name:en(
"link",e,o,"on all links",20).name,setting:s(["latency","trace"],(g,v)=>en(g,v,o,"",20).setting)}],l=t.edges.find(([g])=>g===r)?.slice(0,2);if(!l)return a;let[d,
u]=l.map(g=>t.nodes[g]?.id),m=i.find(g=>g.from===d&&g.to===u)??i.find(g=>g.from===u&&g.to===d&&g.bidirectional!==!1),[f,p]=[`edge.${d}-${u}`,`from node ${d} to ${u}`];
return[...a,en(f,{...e,...m},o,p,50)]}function vi({run:t},{compute:e={},node:n=[]},r){let o=t.nodes[r]?.id,i=d=>({name:`${z(t,r)} is four times slower`,setting:`\
node.${o}.slowdown=${tn(4*d)}`});if(t.clock==="real")return[i(1)];let s=d=>Number(d?.slowdown??e.slowdown),[a]=n.filter(d=>s(d)>s()).sort((d,u)=>s(u)-s(d)),l=[i(
s(n.find(d=>d.id===o)))];if(a){let d=t.nodes.findIndex(u=>u.id===a.id);l.unshift({name:`${z(t,d)} is no longer slow`,setting:`node.${a.id}.slowdown=${s()}`})}return l}
var yi={node:"-1",nodes:"[]",link:"[]",duration:'"0s"',rate:'""',attack:'"sign_flip"',scale:"1"};function _i({run:t,time:e,moment:n},{fault:r=[]},o){let i=e/1e6,
s=m=>Nr(m.at??"0s")<=i,a=m=>m.rate||m.kind==="join"||m.kind==="partition"&&s(m);if(r.some(a)||n?.nodes[o]?.[0]===3)return[];let l=r.filter(m=>!s(m)||m.kind==="b\
yzantine").map(m=>Object.entries(m).filter(([f,p])=>JSON.stringify(p)!==yi[f]).map(([f,p])=>`${f}=${JSON.stringify(p)}`).join(", ")),d=`node=${t.nodes[o]?.id}, \
at="${Math.ceil(i)+1}ms"`,u=[...l,d].map(m=>`{${m}}`);return[{name:`${z(t,o)} crashes`,setting:`fault=[${u.join(", ")}]`}]}function Lr(t,e){let n=t.node??0,r=t.
run.nodes[n]?.role,o=r==="server"||r==="site"?0:n,i=Number(e.optimizer?.lr);return[...vi(t,e,o),...bi(t,e,n),..._i(t,e,n),...i>0?[{name:"twice the learning rate",
setting:`optimizer.lr=${2*i}`}]:[]]}function Ar({store:t,open:e}){let{forking:n}=N(t,"forking"),[r,o]=M(""),[i,s]=M(""),[a,l]=M(!1),[d,u]=M(null),{recording:m,event:f,time:p}=t.state;if(L(()=>{u(null),
n&&C("scenario",{recording:m,event:f}).then(u).catch(h=>s(h.message))},[n]),!n)return null;let g=()=>t.set({forking:!1}),v=async()=>{let h=r.split(`
`).map(b=>b.trim()).filter(Boolean);l(!0),s("");try{let _=await C("fork",{recording:m,event:f,settings:h});g(),o(""),await e(_.recording,f)}catch(b){s(b.message)}
l(!1)};return c(ue,{label:"Fork",close:g,children:[c("h2",{children:"Fork this run"}),c("p",{children:["Start a new run from event ",f,", at ",P(p),", with thes\
e scenario overrides:"]}),c("textarea",{"aria-label":"Overrides, one per line",rows:4,autofocus:!0,spellcheck:!1,placeholder:"link.message_loss=0.2",value:r,onInput:h=>o(
h.currentTarget.value)}),c("p",{class:"presets",children:(d?Lr(t.state,d):[]).map(({name:h,setting:b})=>c("button",{type:"button",class:"link",title:b,onClick:()=>o(
r?`${r}
${b}`:b),children:h}))}),i&&c("p",{class:"error",children:i}),c("button",{type:"button",class:"play",disabled:a||!r.trim(),onClick:()=>{v()},children:a?"Startin\
g\u2026":"Run"})," ",c("button",{type:"button",onClick:g,children:"Cancel"})]})}var we=class{canvas=document.createElement("canvas");width=0;height=0;#e;constructor(e,n){e.append(this.canvas),this.#e=this.canvas.getContext("2d"),new ResizeObserver(
()=>{this.width=e.clientWidth,this.height=e.clientHeight,n()}).observe(e),Me(n)}clear(){let e=devicePixelRatio,n=Math.round(this.width*e),r=Math.round(this.height*
e);return(this.canvas.width!==n||this.canvas.height!==r)&&(this.canvas.width=n,this.canvas.height=r),this.#e.setTransform(e,0,0,e,0,0),this.#e.clearRect(0,0,this.
width,this.height),this.#e}};function xi(t){let e=+this._x.call(null,t),n=+this._y.call(null,t);return Fr(this.cover(e,n),e,n,t)}function Fr(t,e,n,r){if(isNaN(e)||isNaN(n))return t;var o,i=t.
_root,s={data:r},a=t._x0,l=t._y0,d=t._x1,u=t._y1,m,f,p,g,v,h,b,_;if(!i)return t._root=s,t;for(;i.length;)if((v=e>=(m=(a+d)/2))?a=m:d=m,(h=n>=(f=(l+u)/2))?l=f:u=
f,o=i,!(i=i[b=h<<1|v]))return o[b]=s,t;if(p=+t._x.call(null,i.data),g=+t._y.call(null,i.data),e===p&&n===g)return s.next=i,o?o[b]=s:t._root=s,t;do o=o?o[b]=new Array(
4):t._root=new Array(4),(v=e>=(m=(a+d)/2))?a=m:d=m,(h=n>=(f=(l+u)/2))?l=f:u=f;while((b=h<<1|v)===(_=(g>=f)<<1|p>=m));return o[_]=i,o[b]=s,t}function wi(t){Array.
isArray(t)||(t=Array.from(t));let e=t.length,n=new Float64Array(e),r=new Float64Array(e),o=1/0,i=o,s=-o,a=s;for(let l=0,d,u,m;l<e;++l){if(isNaN(u=+this._x.call(
null,d=t[l]))||isNaN(m=+this._y.call(null,d))){n[l]=NaN;continue}n[l]=u,r[l]=m,u<o&&(o=u),u>s&&(s=u),m<i&&(i=m),m>a&&(a=m)}if(o>s||i>a)return this;this.cover(o,
i).cover(s,a);for(let l=0;l<e;++l)Fr(this,n[l],r[l],t[l]);return this}function ki(t,e){if(isNaN(t=+t)||isNaN(e=+e))return this;var n=this._x0,r=this._y0,o=this.
_x1,i=this._y1;if(isNaN(n))o=(n=Math.floor(t))+1,i=(r=Math.floor(e))+1;else{for(var s=o-n||1,a=this._root,l,d;n>t||t>=o||r>e||e>=i;)switch(d=(e<r)<<1|t<n,l=new Array(
4),l[d]=a,a=l,s*=2,d){case 0:o=n+s,i=r+s;break;case 1:n=o-s,i=r+s;break;case 2:o=n+s,r=i-s;break;case 3:n=o-s,r=i-s;break}this._root&&this._root.length&&(this._root=
a)}return this._x0=n,this._y0=r,this._x1=o,this._y1=i,this}function Si(){var t=[];return this.visit(function(e){if(!e.length)do t.push(e.data);while(e=e.next)}),
t}function Mi(t){return arguments.length?this.cover(+t[0][0],+t[0][1]).cover(+t[1][0],+t[1][1]):isNaN(this._x0)?void 0:[[this._x0,this._y0],[this._x1,this._y1]]}
function U(t,e,n,r,o){this.node=t,this.x0=e,this.y0=n,this.x1=r,this.y1=o}function Ci(t,e,n){var r,o=this._x0,i=this._y0,s,a,l,d,u=this._x1,m=this._y1,f=[],p=this.
_root,g,v;for(p&&f.push(new U(p,o,i,u,m)),n==null?n=1/0:(o=t-n,i=e-n,u=t+n,m=e+n,n*=n);g=f.pop();)if(!(!(p=g.node)||(s=g.x0)>u||(a=g.y0)>m||(l=g.x1)<o||(d=g.y1)<
i))if(p.length){var h=(s+l)/2,b=(a+d)/2;f.push(new U(p[3],h,b,l,d),new U(p[2],s,b,h,d),new U(p[1],h,a,l,b),new U(p[0],s,a,h,b)),(v=(e>=b)<<1|t>=h)&&(g=f[f.length-
1],f[f.length-1]=f[f.length-1-v],f[f.length-1-v]=g)}else{var _=t-+this._x.call(null,p.data),x=e-+this._y.call(null,p.data),y=_*_+x*x;if(y<n){var w=Math.sqrt(n=y);
o=t-w,i=e-w,u=t+w,m=e+w,r=p.data}}return r}function Ti(t){if(isNaN(u=+this._x.call(null,t))||isNaN(m=+this._y.call(null,t)))return this;var e,n=this._root,r,o,i,
s=this._x0,a=this._y0,l=this._x1,d=this._y1,u,m,f,p,g,v,h,b;if(!n)return this;if(n.length)for(;;){if((g=u>=(f=(s+l)/2))?s=f:l=f,(v=m>=(p=(a+d)/2))?a=p:d=p,e=n,!(n=
n[h=v<<1|g]))return this;if(!n.length)break;(e[h+1&3]||e[h+2&3]||e[h+3&3])&&(r=e,b=h)}for(;n.data!==t;)if(o=n,!(n=n.next))return this;return(i=n.next)&&delete n.
next,o?(i?o.next=i:delete o.next,this):e?(i?e[h]=i:delete e[h],(n=e[0]||e[1]||e[2]||e[3])&&n===(e[3]||e[2]||e[1]||e[0])&&!n.length&&(r?r[b]=n:this._root=n),this):
(this._root=i,this)}function Pi(t){for(var e=0,n=t.length;e<n;++e)this.remove(t[e]);return this}function Ei(){return this._root}function Ri(){var t=0;return this.
visit(function(e){if(!e.length)do++t;while(e=e.next)}),t}function $i(t){var e=[],n,r=this._root,o,i,s,a,l;for(r&&e.push(new U(r,this._x0,this._y0,this._x1,this.
_y1));n=e.pop();)if(!t(r=n.node,i=n.x0,s=n.y0,a=n.x1,l=n.y1)&&r.length){var d=(i+a)/2,u=(s+l)/2;(o=r[3])&&e.push(new U(o,d,u,a,l)),(o=r[2])&&e.push(new U(o,i,u,
d,l)),(o=r[1])&&e.push(new U(o,d,s,a,u)),(o=r[0])&&e.push(new U(o,i,s,d,u))}return this}function Ni(t){var e=[],n=[],r;for(this._root&&e.push(new U(this._root,this.
_x0,this._y0,this._x1,this._y1));r=e.pop();){var o=r.node;if(o.length){var i,s=r.x0,a=r.y0,l=r.x1,d=r.y1,u=(s+l)/2,m=(a+d)/2;(i=o[0])&&e.push(new U(i,s,a,u,m)),
(i=o[1])&&e.push(new U(i,u,a,l,m)),(i=o[2])&&e.push(new U(i,s,m,u,d)),(i=o[3])&&e.push(new U(i,u,m,l,d))}n.push(r)}for(;r=n.pop();)t(r.node,r.x0,r.y0,r.x1,r.y1);
return this}function Li(t){return t[0]}function Ai(t){return arguments.length?(this._x=t,this):this._x}function Ii(t){return t[1]}function Fi(t){return arguments.
length?(this._y=t,this):this._y}function nn(t,e,n){var r=new rn(e??Li,n??Ii,NaN,NaN,NaN,NaN);return t==null?r:r.addAll(t)}function rn(t,e,n,r,o,i){this._x=t,this.
_y=e,this._x0=n,this._y0=r,this._x1=o,this._y1=i,this._root=void 0}function Ir(t){for(var e={data:t.data},n=e;t=t.next;)n=n.next={data:t.data};return e}var G=nn.
prototype=rn.prototype;G.copy=function(){var t=new rn(this._x,this._y,this._x0,this._y0,this._x1,this._y1),e=this._root,n,r;if(!e)return t;if(!e.length)return t.
_root=Ir(e),t;for(n=[{source:e,target:t._root=new Array(4)}];e=n.pop();)for(var o=0;o<4;++o)(r=e.source[o])&&(r.length?n.push({source:r,target:e.target[o]=new Array(
4)}):e.target[o]=Ir(r));return t};G.add=xi;G.addAll=wi;G.cover=ki;G.data=Si;G.extent=Mi;G.find=Ci;G.remove=Ti;G.removeAll=Pi;G.root=Ei;G.size=Ri;G.visit=$i;G.visitAfter=
Ni;G.x=Ai;G.y=Fi;var Di={value:()=>{}};function on(){for(var t=0,e=arguments.length,n={},r;t<e;++t){if(!(r=arguments[t]+"")||r in n||/[\s.]/.test(r))throw new Error("illegal typ\
e: "+r);n[r]=[]}return new Pt(n)}function Pt(t){this._=t}function zi(t,e){return t.trim().split(/^|\s+/).map(function(n){var r="",o=n.indexOf(".");if(o>=0&&(r=n.
slice(o+1),n=n.slice(0,o)),n&&!e.hasOwnProperty(n))throw new Error("unknown type: "+n);return{type:n,name:r}})}Pt.prototype=on.prototype={constructor:Pt,on:function(t,e){
var n=this._,r=zi(t+"",n),o,i=-1,s=r.length;if(arguments.length<2){for(;++i<s;)if((o=(t=r[i]).type)&&(o=Oi(n[o],t.name)))return o;return}if(e!=null&&typeof e!="\
function")throw new Error("invalid callback: "+e);for(;++i<s;)if(o=(t=r[i]).type)n[o]=Dr(n[o],t.name,e);else if(e==null)for(o in n)n[o]=Dr(n[o],t.name,null);return this},
copy:function(){var t={},e=this._;for(var n in e)t[n]=e[n].slice();return new Pt(t)},call:function(t,e){if((o=arguments.length-2)>0)for(var n=new Array(o),r=0,o,
i;r<o;++r)n[r]=arguments[r+2];if(!this._.hasOwnProperty(t))throw new Error("unknown type: "+t);for(i=this._[t],r=0,o=i.length;r<o;++r)i[r].value.apply(e,n)},apply:function(t,e,n){
if(!this._.hasOwnProperty(t))throw new Error("unknown type: "+t);for(var r=this._[t],o=0,i=r.length;o<i;++o)r[o].value.apply(e,n)}};function Oi(t,e){for(var n=0,
r=t.length,o;n<r;++n)if((o=t[n]).name===e)return o.value}function Dr(t,e,n){for(var r=0,o=t.length;r<o;++r)if(t[r].name===e){t[r]=Di,t=t.slice(0,r).concat(t.slice(
r+1));break}return n!=null&&t.push({name:e,value:n}),t}var Pe=0,Ve=0,Be=0,Or=1e3,Et,qe,Rt=0,ke=0,$t=0,Ue=typeof performance=="object"&&performance.now?performance:Date,Hr=typeof window=="object"&&window.requestAnimationFrame?
window.requestAnimationFrame.bind(window):function(t){setTimeout(t,17)};function Wr(){return ke||(Hr(Hi),ke=Ue.now()+$t)}function Hi(){ke=0}function sn(){this._call=
this._time=this._next=null}sn.prototype=ln.prototype={constructor:sn,restart:function(t,e,n){if(typeof t!="function")throw new TypeError("callback is not a func\
tion");n=(n==null?Wr():+n)+(e==null?0:+e),!this._next&&qe!==this&&(qe?qe._next=this:Et=this,qe=this),this._call=t,this._time=n,an()},stop:function(){this._call&&
(this._call=null,this._time=1/0,an())}};function ln(t,e,n){var r=new sn;return r.restart(t,e,n),r}function Wi(){Wr(),++Pe;for(var t=Et,e;t;)(e=ke-t._time)>=0&&t.
_call.call(void 0,e),t=t._next;--Pe}function zr(){ke=(Rt=Ue.now())+$t,Pe=Ve=0;try{Wi()}finally{Pe=0,Bi(),ke=0}}function ji(){var t=Ue.now(),e=t-Rt;e>Or&&($t-=e,
Rt=t)}function Bi(){for(var t,e=Et,n,r=1/0;e;)e._call?(r>e._time&&(r=e._time),t=e,e=e._next):(n=e._next,e._next=null,e=t?t._next=n:Et=n);qe=t,an(r)}function an(t){
if(!Pe){Ve&&(Ve=clearTimeout(Ve));var e=t-ke;e>24?(t<1/0&&(Ve=setTimeout(zr,Math.ceil(t-Ue.now()-$t)+1)),Be&&(Be=clearInterval(Be))):(Be||(Rt=Ue.now(),Be=setInterval(
ji,Or)),Pe=1,Hr(zr))}}function Vr(t,e){var n,r=1;t==null&&(t=0),e==null&&(e=0);function o(){var i,s=n.length,a,l=0,d=0;for(i=0;i<s;++i)a=n[i],l+=a.x,d+=a.y;for(l=(l/s-t)*r,d=(d/s-e)*
r,i=0;i<s;++i)a=n[i],a.x-=l,a.y-=d}return o.initialize=function(i){n=i},o.x=function(i){return arguments.length?(t=+i,o):t},o.y=function(i){return arguments.length?
(e=+i,o):e},o.strength=function(i){return arguments.length?(r=+i,o):r},o}function te(t){return function(){return t}}function Ee(t){return(t()-.5)*1e-6}function Vi(t){return t.index}function jr(t,e){var n=t.get(e);if(!n)throw new Error("node not found: "+e);return n}function qr(t){var e=Vi,n=m,r,o=te(30),i,s,a,
l,d,u=1;t==null&&(t=[]);function m(h){return 1/Math.min(a[h.source.index],a[h.target.index])}function f(h){for(var b=0,_=t.length;b<u;++b)for(var x=0,y,w,S,R,$,
k,T;x<_;++x)y=t[x],w=y.source,S=y.target,R=S.x+S.vx-w.x-w.vx||Ee(d),$=S.y+S.vy-w.y-w.vy||Ee(d),k=Math.sqrt(R*R+$*$),k=(k-i[x])/k*h*r[x],R*=k,$*=k,S.vx-=R*(T=l[x]),
S.vy-=$*T,w.vx+=R*(T=1-T),w.vy+=$*T}function p(){if(s){var h,b=s.length,_=t.length,x=new Map(s.map((w,S)=>[e(w,S,s),w])),y;for(h=0,a=new Array(b);h<_;++h)y=t[h],
y.index=h,typeof y.source!="object"&&(y.source=jr(x,y.source)),typeof y.target!="object"&&(y.target=jr(x,y.target)),a[y.source.index]=(a[y.source.index]||0)+1,a[y.
target.index]=(a[y.target.index]||0)+1;for(h=0,l=new Array(_);h<_;++h)y=t[h],l[h]=a[y.source.index]/(a[y.source.index]+a[y.target.index]);r=new Array(_),g(),i=new Array(
_),v()}}function g(){if(s)for(var h=0,b=t.length;h<b;++h)r[h]=+n(t[h],h,t)}function v(){if(s)for(var h=0,b=t.length;h<b;++h)i[h]=+o(t[h],h,t)}return f.initialize=
function(h,b){s=h,d=b,p()},f.links=function(h){return arguments.length?(t=h,p(),f):t},f.id=function(h){return arguments.length?(e=h,f):e},f.iterations=function(h){
return arguments.length?(u=+h,f):u},f.strength=function(h){return arguments.length?(n=typeof h=="function"?h:te(+h),g(),f):n},f.distance=function(h){return arguments.
length?(o=typeof h=="function"?h:te(+h),v(),f):o},f}var qi=1664525,Ui=1013904223,Br=4294967296;function Gi(){let t=1;return()=>(t=(qi*t+Ui)%Br)/Br}function Ki(t){
return t.x}function Yi(t){return t.y}var Xi=10,Ji=Math.PI*(3-Math.sqrt(5));function Ur(t){var e,n=1,r=.001,o=1-Math.pow(r,1/300),i=0,s=.6,a=new Map,l=ln(m),d=on(
"tick","end"),u=Gi();t==null&&(t=[]);function m(){f(),d.call("tick",e),n<r&&(l.stop(),d.call("end",e))}function f(v){var h,b=t.length,_;v===void 0&&(v=1);for(var x=0;x<
v;++x)for(n+=(i-n)*o,a.forEach(function(y){y(n)}),h=0;h<b;++h)_=t[h],_.fx==null?_.x+=_.vx*=s:(_.x=_.fx,_.vx=0),_.fy==null?_.y+=_.vy*=s:(_.y=_.fy,_.vy=0);return e}
function p(){for(var v=0,h=t.length,b;v<h;++v){if(b=t[v],b.index=v,b.fx!=null&&(b.x=b.fx),b.fy!=null&&(b.y=b.fy),isNaN(b.x)||isNaN(b.y)){var _=Xi*Math.sqrt(.5+v),
x=v*Ji;b.x=_*Math.cos(x),b.y=_*Math.sin(x)}(isNaN(b.vx)||isNaN(b.vy))&&(b.vx=b.vy=0)}}function g(v){return v.initialize&&v.initialize(t,u),v}return p(),e={tick:f,
restart:function(){return l.restart(m),e},stop:function(){return l.stop(),e},nodes:function(v){return arguments.length?(t=v,p(),a.forEach(g),e):t},alpha:function(v){
return arguments.length?(n=+v,e):n},alphaMin:function(v){return arguments.length?(r=+v,e):r},alphaDecay:function(v){return arguments.length?(o=+v,e):+o},alphaTarget:function(v){
return arguments.length?(i=+v,e):i},velocityDecay:function(v){return arguments.length?(s=1-v,e):1-s},randomSource:function(v){return arguments.length?(u=v,a.forEach(
g),e):u},force:function(v,h){return arguments.length>1?(h==null?a.delete(v):a.set(v,g(h)),e):a.get(v)},find:function(v,h,b){var _=0,x=t.length,y,w,S,R,$;for(b==
null?b=1/0:b*=b,_=0;_<x;++_)R=t[_],y=v-R.x,w=h-R.y,S=y*y+w*w,S<b&&($=R,b=S);return $},on:function(v,h){return arguments.length>1?(d.on(v,h),e):d.on(v)}}}function Gr(){
var t,e,n,r,o=te(-30),i,s=1,a=1/0,l=.81;function d(p){var g,v=t.length,h=nn(t,Ki,Yi).visitAfter(m);for(r=p,g=0;g<v;++g)e=t[g],h.visit(f)}function u(){if(t){var p,
g=t.length,v;for(i=new Array(g),p=0;p<g;++p)v=t[p],i[v.index]=+o(v,p,t)}}function m(p){var g=0,v,h,b=0,_,x,y;if(p.length){for(_=x=y=0;y<4;++y)(v=p[y])&&(h=Math.
abs(v.value))&&(g+=v.value,b+=h,_+=h*v.x,x+=h*v.y);p.x=_/b,p.y=x/b}else{v=p,v.x=v.data.x,v.y=v.data.y;do g+=i[v.data.index];while(v=v.next)}p.value=g}function f(p,g,v,h){
if(!p.value)return!0;var b=p.x-e.x,_=p.y-e.y,x=h-g,y=b*b+_*_;if(x*x/l<y)return y<a&&(b===0&&(b=Ee(n),y+=b*b),_===0&&(_=Ee(n),y+=_*_),y<s&&(y=Math.sqrt(s*y)),e.vx+=
b*p.value*r/y,e.vy+=_*p.value*r/y),!0;if(p.length||y>=a)return;(p.data!==e||p.next)&&(b===0&&(b=Ee(n),y+=b*b),_===0&&(_=Ee(n),y+=_*_),y<s&&(y=Math.sqrt(s*y)));do
p.data!==e&&(x=i[p.data.index]*r/y,e.vx+=b*x,e.vy+=_*x);while(p=p.next)}return d.initialize=function(p,g){t=p,n=g,u()},d.strength=function(p){return arguments.length?
(o=typeof p=="function"?p:te(+p),u(),d):o},d.distanceMin=function(p){return arguments.length?(s=p*p,d):Math.sqrt(s)},d.distanceMax=function(p){return arguments.
length?(a=p*p,d):Math.sqrt(a)},d.theta=function(p){return arguments.length?(l=p*p,d):Math.sqrt(l)},d}function Kr(t){var e=te(.1),n,r,o;typeof t!="function"&&(t=te(t==null?0:+t));function i(a){for(var l=0,d=n.length,u;l<d;++l)u=n[l],u.vx+=(o[l]-u.x)*r[l]*a}function s(){
if(n){var a,l=n.length;for(r=new Array(l),o=new Array(l),a=0;a<l;++a)r[a]=isNaN(o[a]=+t(n[a],a,n))?0:+e(n[a],a,n)}}return i.initialize=function(a){n=a,s()},i.strength=
function(a){return arguments.length?(e=typeof a=="function"?a:te(+a),s(),i):e},i.x=function(a){return arguments.length?(t=typeof a=="function"?a:te(+a),s(),i):t},
i}function Yr(t){var e=te(.1),n,r,o;typeof t!="function"&&(t=te(t==null?0:+t));function i(a){for(var l=0,d=n.length,u;l<d;++l)u=n[l],u.vy+=(o[l]-u.y)*r[l]*a}function s(){
if(n){var a,l=n.length;for(r=new Array(l),o=new Array(l),a=0;a<l;++a)r[a]=isNaN(o[a]=+t(n[a],a,n))?0:+e(n[a],a,n)}}return i.initialize=function(a){n=a,s()},i.strength=
function(a){return arguments.length?(e=typeof a=="function"?a:te(+a),s(),i):e},i.y=function(a){return arguments.length?(t=typeof a=="function"?a:te(+a),s(),i):t},
i}function cn(t){return Qi(es(t))}function Qi(t){let e=i=>{let s=i.reduce((l,d)=>Math.min(l,d),Number.POSITIVE_INFINITY),a=i.reduce((l,d)=>Math.max(l,d),Number.NEGATIVE_INFINITY);
return{middle:(s+a)/2,half:(a-s)/2}},n=e(t.map(i=>i.x)),r=e(t.map(i=>i.y)),o=Math.max(n.half,r.half)||1;return t.map(({x:i,y:s})=>({x:(i-n.middle)/o,y:(s-r.middle)/
o}))}function Re(t,e,n=1){let r=2*Math.PI*t/e;return{x:n*Math.sin(r),y:-n*Math.cos(r)}}function Zi(t){let e=[];de(t,"server").forEach((i,s,{length:a})=>{e[i]=Re(
s,a,a>1?.4:0)}),de(t,"site").forEach((i,s,{length:a})=>{e[i]=Re(s+.5,a,.55)});let r=t.nodes.filter(i=>!xe(i)).length,o=0;for(let[i,s]of xt(t)){let a=o+(s.length-
1)/2;i>=0&&(e[i]=Re(a,r,.55));for(let l of s)e[l]=Re(o++,r)}return e}function es(t){let e=t.nodes.length;if(e===1)return[{x:0,y:0}];if(t.nodes.some(xe))return Zi(
t);let n=t.scenario.topology==="ring",r=t.edges.length>=e*(e-1);return n||r||e<6||t.edges.length===0?t.nodes.map((o,i)=>Re(i,e)):ts(t,t.nodes.map((o,i)=>Re(i,e)))}
function ts(t,e){let n=e.map(({x:i,y:s})=>({x:300*i,y:300*s})),r=t.edges.filter(([i,s])=>i<s).map(([i,s])=>({source:i,target:s})),o=Math.min(300,Math.max(60,Math.
round(6e4/n.length)));return Ur(n).force("edges",qr(r).distance(40)).force("repulsion",Gr().strength(-120)).force("x",Kr().strength(.04)).force("y",Yr().strength(
.04)).force("center",Vr()).stop().tick(o),n}var un=36,ns=.16;function Xr(t,e,n){if(!e||t.nodes.length<=un)return{points:cn(t),groups:[],groupOf:[]};let r=t.nodes.some(xe)?rs(t):os(t),o=[];r.forEach((d,u)=>{
for(let m of d)o[m]=u});let i=new Map;for(let[d,u,...m]of t.edges){let[f,p]=[o[d],o[u]];f!==p&&i.set(`${f} ${p}`,[f,p,...m])}let s=cn({...t,nodes:r.map(([d=0])=>t.
nodes[d]),edges:[...i.values()]}),a=r.map((d,u)=>({...s[u],members:d,open:u===n||d.length===1})),l=[];for(let{members:d,open:u,x:m,y:f}of a)d.forEach((p,g)=>{let v=2*
Math.PI*g/d.length,h=u&&d.length>1?ns:0,b=1-2*h;l[p]={x:b*m+h*Math.sin(v),y:b*f-h*Math.cos(v)}});return{points:l,groups:a,groupOf:o}}function rs(t){let e=Math.ceil(
t.nodes.length/un),n=t.nodes.flatMap((r,o)=>xe(r)?[[o]]:[]);for(let r of xt(t).values())for(let o=0;o<r.length;o+=e)n.push(r.slice(o,o+e));return n}function os(t){
let e=t.nodes.length,n=Math.ceil(e/un),r=t.nodes.map(()=>[]);for(let[s,a]of t.edges)r[s]?.push(a);let o=new Array(e).fill(-1),i=[];for(let s=0;s<e;++s){if(o[s]!==
-1)continue;let a=[s];o[s]=i.length;for(let u=0;u<a.length&&a.length<n;++u)for(let m of r[a[u]]??[])o[m]===-1&&a.length<n&&(o[m]=i.length,a.push(m));let l=r[s]?.
find(u=>o[u]!==-1&&o[u]!==i.length),d=l===void 0?void 0:i[o[l]];if(d&&a.length<n/3){for(let u of a)o[u]=o[l];d.push(...a)}else i.push(a)}return i}function Jr(t){
if(t.length>400)return 1;let e=2;return t.forEach((n,r)=>{for(let o of t.slice(r+1))e=Math.min(e,Math.hypot(n.x-o.x,n.y-o.y))}),e}var Qr=7,mn=16,pn=14,is=12;function Zr(t,{x:e,y:n},r,o,i,s){let a=A(),l=Math.min(14,Math.max(9,Math.round(r*.75)));t.textAlign="center",t.textBaseline="middle",
t.font=`${r<10?400:600} ${l}px ${a.font}`;let d=2*r-2;s&&(t.strokeStyle=a.background,t.lineWidth=3,t.lineJoin="round",t.strokeText(o,e,n+.5,d)),t.fillStyle=i,t.
fillText(o,e,n+.5,d)}function fn(t,{x:e,y:n},r,o){let i=A();t.textAlign="center",t.textBaseline="middle",t.font=`11px ${i.font}`;let s=t.measureText(r).width+4;
t.fillStyle=i.background,t.fillRect(e-s/2,n-pn/2,s,pn),t.fillStyle=o,t.fillText(r,e,n)}function dn([t,e],n,r){let[o,i]=[(e.x-t.x)/2,(e.y-t.y)/2],[s,a]=[t.x+o-n.
x,t.y+i-n.y];return Math.abs(s)<=r.x+Math.abs(o)&&Math.abs(a)<=r.y+Math.abs(i)&&Math.abs(o*a-i*s)<=r.x*Math.abs(i)+r.y*Math.abs(o)}function eo(t,e,n,r,o){let i={
x:o*ce/2,y:pn/2},s=m=>({x:i.x+m,y:i.y+m}),a=[],l=(m,f)=>Math.min(m.x,r.width-m.x)>=i.x&&Math.min(m.y,r.height-m.y)>=i.y&&!n.some(p=>dn(p,m,s(is)))&&!t.some(p=>p!==
f&&dn([p,p],m,s(e+4)))&&!a.some(p=>dn([p,p],m,{x:2*i.x,y:2*i.y})),d=s(e+6),u=[[0,d.y],[0,-d.y],[d.x,0],[-d.x,0],[d.x,d.y],[-d.x,d.y],[d.x,-d.y],[-d.x,-d.y],[0,d.
y+28]];return t.map(m=>{let f=u.map(([p,g])=>({x:m.x+p,y:m.y+g})).find(p=>l(p,m));return f&&a.push(f),f??null})}function Nt(t,{x:e,y:n},r){t.beginPath(),t.arc(e,n,r,0,2*Math.PI)}function hn(t,e,n,r){let o=A();t.strokeStyle=r?o.accent:o.faint,t.lineWidth=2,Nt(t,e,n+4),t.stroke()}
function to(t,e,n,[r,,o],i){let s=A(),{x:a,y:l}=e,d=s.text;if(t.fillStyle=s.background,Nt(t,e,n),t.fill(),i!==void 0)i!==null&&(t.fillStyle=He(i),t.fill(),d=i>.55?
"#111":"#fff");else if(r===1&&(t.globalAlpha=.25,t.fillStyle=re(r),t.fill(),t.globalAlpha=1,o>=0)){let u=-Math.PI/2;t.beginPath(),t.moveTo(a,l),t.arc(a,l,n,u,u+
2*Math.PI*Math.min(o,1)),t.fill()}return t.strokeStyle=re(r),t.lineWidth=n>8?2.5:1.5,Nt(t,e,n),(i===void 0||n>8)&&t.stroke(),r===3&&(t.beginPath(),t.moveTo(a-n*
.7,l-n*.7),t.lineTo(a+n*.7,l+n*.7),t.stroke()),d}function no(t,e,n,r,o){let i=A(),{x:s,y:a}=e;t.fillStyle=o==null?i.background:He(o),Nt(t,e,n),t.fill();let l=-Math.
PI/2;t.lineWidth=Math.max(3,n*.3);for(let d of Oe){let u=r.filter(m=>m===d).length/r.length;u!==0&&(t.strokeStyle=re(d),t.beginPath(),t.arc(s,a,n,l,l+2*Math.PI*
u),t.stroke(),l+=2*Math.PI*u)}n<8||(t.font=`600 ${Math.min(11,n)}px ${i.font}`,t.textAlign="center",t.textBaseline="middle",t.fillStyle=o!=null&&o<=.55?"#fff":i.
text,o!=null&&o>.55&&(t.fillStyle="#111"),t.fillText(String(r.length),s,a+.5))}var ss=450,as=200,Lt=class{constructor(e,n,r,o){this.store=n;this.player=o;this.#e=new we(e,()=>this.#k());let i=this.#b=n.redraw(["run","event","time","moment",
"node","chain","colorMetric"],()=>this.#$());this.#n=new we(e,()=>this.#$()),this.#n.canvas.classList.add("front"),this.#h=new B("traffic",({events:s})=>{this.#m=
s,i()},r.onError),n.subscribe(s=>{s.has("grouped")&&(this.#i=null),["run","grouped","edges"].some(u=>s.has(u))&&this.#y();let{playing:a,event:l,following:d}=n.state;
a||!["event","playing","time","run"].some(u=>s.has(u))||(s.has("event")&&(this.#g={event:l,at:Yn.matches||d?0:performance.now()}),this.#v())}),Me(()=>this.#k()),
this.#y(),this.#v(),this.#x()}store;player;#e;#n;#t={points:[],groups:[],groupOf:[]};#i=null;#r=0;#l=0;#a=[];#p=[];#m=[];#h;#g={event:-1,at:0};#s=null;#o=null;#c=[
0,0];#b;#x(){let{canvas:e}=this.#n;e.addEventListener("pointermove",n=>{this.#s=this.#C(n),e.style.cursor=this.#s===null?"":"pointer",this.#b()}),e.addEventListener(
"pointerleave",()=>{this.#s=null,this.#b()}),e.addEventListener("click",n=>{let r=this.#C(n),o=r===null?void 0:this.#u(r);if(o&&!o.open)this.#i=this.#t.groups.indexOf(
o),this.#y();else{let{node:i}=this.store.state;this.store.set({node:r===i?null:r})}})}#v(){let{recording:e,time:n}=this.store.state,r=Math.floor(n);this.#h.request(
{recording:e,from:r,to:r+1,limit:2e3})}#u(e){return this.#t.groups[this.#t.groupOf[e]??-1]}#y(){let{run:e,grouped:n,edges:r}=this.store.state;this.#t=Xr(e,n,this.#i);
let o=a=>{let l=this.#u(a);return l&&!l.open?l.members[0]:a},i=new Map;for(let[a,l,,d,u]of e.edges){let m=[o(a),o(l)].sort((p,g)=>p-g);if(m[0]===m[1])continue;let f=i.
get(m.join(" "))??0;i.set(m.join(" "),r==="bytes"?f+d:Math.max(f,u))}let s=1;for(let a of i.values())s=Math.max(s,a);this.#a=[...i].map(([a,l])=>{let[d=0,u=0]=a.
split(" ").map(Number),{points:m}=this.#t,f=.75+(r==="bytes"?1.5:3.5)*Math.sqrt(l/s);return{a:m[d],b:m[u],width:f}}),this.#k(),this.#b()}get#S(){return this.#r+
(this.#r<mn?16:26)}#d(e){let{width:n,height:r}=this.#e,o=Math.max(1,Math.min(n,r)/2-this.#S),i=Math.min(Math.max(1,(n/2-this.#S)/o),1.5);return{x:n/2+e.x*o*i,y:r/
2+e.y*o}}#w({x:e,y:n},r){let{width:o,height:i}=this.#e,s=Math.atan2(i/2-n,o/2-e);return{x:e+r*Math.cos(s),y:n+r*Math.sin(s)}}#f(e){return this.#d(this.#t.points[e]??
{x:0,y:0})}#_(e){let n=this.#u(e);return n&&(!n.open||n.members.length===1)?this.#l:this.#r}#P(){let{width:e,height:n}=this.#e,{groups:r,points:o}=this.#t,i=Math.
min(e,n)/2-26,s=l=>{let d=Math.sqrt(e*n/Math.max(l.length,1)),u=Math.min(24,d*.13,i*Jr(l)*.4);return Math.max(2.5,u)},a=r[this.#i??-1]?.members;this.#r=s(a?.map(
l=>o[l])??o),this.#l=s(r)}#M(){let{groups:e,points:n}=this.#t,[,r]=ie(this.store.state.run.nodes.map(o=>o.events));this.#p=this.#r<mn||e.length>0?[]:eo(n.map(o=>this.#d(
o)),this.#r,this.#a.map(({a:o,b:i})=>[this.#d(o),this.#d(i)]),this.#e,`step ${r}`.length)}#C(e){let n=null,r=Number.POSITIVE_INFINITY;return this.#t.points.forEach(
(o,i)=>{let{x:s,y:a}=this.#f(i),l=Math.hypot(e.offsetX-s,e.offsetY-a);l<r&&l<Math.max(this.#_(i),8)+3&&([n,r]=[i,l])}),n}#k(){this.#P(),this.#M();let e=this.#e.
clear(),n=this.#a.length>as;e.strokeStyle=A().edge,e.globalAlpha=n?Math.min(1,800/this.#a.length):1;for(let{a:r,b:o,width:i}of this.#a)e.lineWidth=n?.75:i,e.beginPath(),
this.#T(e,[this.#d(r),this.#d(o)]),e.stroke();e.globalAlpha=1}#$(){let{run:e,time:n,moment:r,node:o,event:i,playing:s}=this.store.state,a=r?.nodes.findIndex(m=>m[4]===
i)??-1;this.#o=s||a<0?null:a;let l=this.#n.clear();this.#A(l),this.#t.groups.length===0&&this.#I(l,n),this.#F(l,e);let d=this.#D(l,n);this.#c=ie(r?.values??[]);
for(let m of this.#t.groups)m.open||this.#z(l,m,n);let u=[this.#o,o,this.#s];e.nodes.forEach((m,f)=>{u.includes(f)||this.#L(l,f,n)});for(let m of new Set(u))m!==
null&&this.#L(l,m,n);d&&this.#b()}#E(e,n){let r=this.#f(e),o=this.#f(n),i=Math.hypot(o.x-r.x,o.y-r.y)||1,s=Math.min(4,this.#r/4),[a,l]=[(o.x-r.x)/i,(o.y-r.y)/i],
[d,u]=[this.#_(e)+1,this.#_(n)+1];return[{x:r.x+a*d-l*s,y:r.y+l*d+a*s},{x:o.x-a*u-l*s,y:o.y-l*u+a*s}]}#T(e,[n,r]){e.moveTo(n.x,n.y),e.lineTo(r.x,r.y)}#A(e){let{
node:n,run:r}=this.store.state;if(n!==null){e.strokeStyle=A().faint,e.lineWidth=2,e.beginPath();for(let[o,i]of r.edges)(o===n||i===n)&&this.#T(e,[this.#f(o),this.#f(
i)]);e.stroke()}}#I(e,n){e.strokeStyle=re(2),e.fillStyle=re(2),e.lineWidth=2,this.store.state.run.nodes.forEach((r,o)=>{let[i,s]=this.player.activityAt(o,n);if(i!==
2||s<0)return;let[a,l]=this.#E(o,s);e.setLineDash([2,5]),e.beginPath(),this.#T(e,[a,l]),e.stroke(),e.setLineDash([]);let d=Math.atan2(l.y-a.y,l.x-a.x),u=Math.min(
8,this.#r*.6);e.beginPath(),e.moveTo(l.x,l.y);for(let m of[-.5,.5])e.lineTo(l.x-u*Math.cos(d+m),l.y-u*Math.sin(d+m));e.fill()})}#F(e,n){let r=this.store.state.chain.
at(-1),o=r===void 0?[]:me.get(r)??[],i=new Map(n.nodes.map((s,a)=>[s.id,a]));e.strokeStyle=A().accent,o.slice(-60).forEach((s,a,l)=>{let d=i.get(s.source),u=i.get(
s.destination);d===void 0||u===void 0||d===u||(e.globalAlpha=.15+.85*((a+1)/l.length)**3,e.lineWidth=3,e.beginPath(),this.#T(e,this.#E(d,u)),e.stroke())}),e.globalAlpha=
1}#D(e,n){let{playing:r,event:o}=this.store.state,i=Math.min(6,Math.max(1.2,this.#r*.3));if(r){let a=this.player.messagesAt(n);for(let[,l,d,u,m,f]of a){let p=(n-
m)/(f-m);p>0&&p<1&&this.#R(e,l,d,u,p,i)}return!1}let s=1-(performance.now()-this.#g.at)/ss;for(let[a,l,d,u,m,f,p]of this.#m)d<0||(a===o&&this.#g.event===o&&s>0?
this.#R(e,l,d,u,1-s**2,i*1.3):a>o&&(p??0)<=o&&this.#R(e,l,d,u,Math.min(.9,Math.max(.1,f>m?(n-m)/(f-m):.5)),i));return s>0}#R(e,n,r,o,i,s){let[a,l]=this.#E(r,o),
d=a.x+(l.x-a.x)*i,u=a.y+(l.y-a.y)*i,{kinds:m,background:f}=A();e.fillStyle=m[_e(this.store.state.run,n)]??"",e.strokeStyle=f,e.lineWidth=1,e.beginPath(),e.arc(d,
u,s,0,2*Math.PI),e.fill(),e.stroke()}#N(e){let{colorMetric:n,moment:r}=this.store.state;if(!n)return;let o=e.map(l=>r?.values?.[l]).filter(l=>l!=null);if(o.length===
0)return null;let[i,s]=this.#c,a=o.reduce((l,d)=>l+d,0)/o.length;return s>i?(a-i)/(s-i):.5}#z(e,n,r){let{node:o}=this.store.state,i=this.#d(n),s=this.#l;for(let l of[
this.#s,o])l!==null&&n.members.includes(l)&&hn(e,i,s+2,l===o);let a=n.members.map(l=>this.player.activityAt(l,r)[0]);no(e,i,s,a,this.#N(n.members))}#L(e,n,r){let o=this.#u(
n);if(o&&!o.open)return;let{moment:i,node:s,run:a}=this.store.state,l=this.#f(n),d=this.#_(n),u=n===s||n===this.#s;u&&hn(e,l,d,n===s);let m=this.player.activityAt(
n,r),f=this.#N([n]),p=to(e,l,d,m,f),g=String(a.nodes[n]?.id??n),v=f===void 0&&m[2]>=0,h=A();d>=Qr?Zr(e,l,d,g,p,v):(u||n===this.#o)&&fn(e,this.#w(l,d+16),g,h.text);
let b=this.#p[n],_=i?.nodes[n]?.[2];b&&_!==void 0&&fn(e,b,`step ${_}`,h.muted)}};var ls=[["space","play or pause"],["\u2192  \u2190","next or previous event"],["shift \u2192  \u2190","next or previous round"],["home  end","go to the start or\
 end"],[",  .","slower, faster"],["+  \u2212  0","zoom in, zoom out, whole run"],["\u2191  \u2193","select a node"],["w","show the causal chain"],["f","fork the\
 run at this event"],["b","show the time breakdown"],["c","expand the charts"],["p","pin this event for comparison"],["m","bookmark this event"],["l","follow a \
live run"],["g","toggle node grouping"],["a","toggle messages in the timeline"],["/","enter a debugger command"],["esc","clear the selection"],["t","toggle dark\
 mode"]];function ro({store:t,tour:e}){let{help:n}=N(t,"help");if(!n)return null;let r=()=>t.set({help:!1});return c(ue,{label:"Help",close:r,children:[c("h2",{
children:"Using the viewer"}),c("p",{children:"Circles are nodes; they fill while they compute a gradient. Dots on edges are messages in flight. A dotted arrow \
points from a blocked node to the node whose work it is waiting for. A node that waits only for the network or a timer has another color and no arrow. The chart\
s plot metrics over the whole run; the timeline shows the highlighted range, with one lane per node."}),c("p",{children:"Drag on a chart to select a range. On t\
he timeline, drag to seek and scroll to zoom."}),c("dl",{class:"keys",children:ls.map(([o,i])=>[c("dt",{children:c("kbd",{children:o})}),c("dd",{children:i})])}),
c("button",{type:"button",autofocus:!0,onClick:r,children:"Close"})," ",t.state.capabilities.tour&&c("button",{type:"button",onClick:e,children:"Take the tour"}),
" ",c("a",{class:"muted",href:"/licenses.txt",children:"Licenses"})]})}function oo(){let t=document.getElementById("prompt");t.value="mark ",t.focus()}function cs({store:t,cursor:e,revision:n}){let{recording:r}=N(t,"recording"),[o,
i]=M([]);return L(()=>{C("command",{recording:r,event:0,line:"marks"}).then(s=>i(s.answer.marks)).catch(e.onError)},[r,n]),o.length===0?null:c("p",{class:"marks",
children:o.map(s=>c("button",{type:"button",title:`event ${s.event}`,onClick:()=>{e.go(`goto ${s.mark}`)},children:s.mark}))})}async function us(t,e){let n={recording:t,
event:0,line:e},{position:r,answer:o}=await C("command",n);return o.found?r:null}async function ds(t,e,n){let{recordings:r,recording:o}=t.state,[i,s]=n.split(/\s+/),
a=d=>`${d+1}: ${oe(r,d)}`;if(i==="fork")return"Press f, or click Fork, to fork the run here.";if(i==="compare"){if(r.length===1)throw new Error("There is no oth\
er branch.");return t.set({expanded:!0}),"The charts overlay all branches. Press c to shrink them again."}if(i!=="branch")return null;if(s===void 0)return r.map(
(d,u)=>`${u===o?"*":" "} ${a(u)}`).join(`
`);let l=Number(s)-1;if(!r[l])throw new Error(`branch: expected a number from 1 to ${r.length}`);return await e(l),`branch ${a(l)}, at ${P(t.state.time)}`}var ps=4;
function io({store:t,cursor:e,switchTo:n}){let[r,o]=M(0),[i,s]=M({text:"",isError:!1}),[a,l]=M([]),[d,u]=M(null),m=se([]),f=se(0),p=se(null);L(()=>t.subscribe(b=>{
b.has("recording")&&(s({text:"",isError:!1}),u(null))}),[]);let g=async()=>{let b=p.current?.value.trim()??"";if(u(null),!b)return s({text:"",isError:!1});m.current.
push(b),f.current=0,l([]),s({text:"\u2026",isError:!1});try{let _=await ds(t,n,b);if(_!==null)return s({text:_,isError:!1});let{recording:x,event:y}=t.state,w=await e.
command(b);if(s({text:w?.text??"",isError:!1}),b.startsWith("mark")&&o(r+1),/^until\s/.test(b)&&y>e.start){let S=await us(x,b);S!==null&&S<w.position&&u(S)}}catch(_){
s({text:_.message,isError:!0})}},v=async b=>{let{recording:_}=t.state,x=b.value,{words:y}=await C("words",{recording:_,line:x}),w=x.slice(0,Math.max(x.lastIndexOf(
" "),x.lastIndexOf("	"))+1),S=y[0]??"";for(let R of y)for(;!R.startsWith(S);)S=S.slice(0,-1);w.length+S.length>x.length&&(b.value=w+S+(y.length===1?" ":"")),l(y.
length>1?y:[])};return c("section",{class:"prompt",children:[c(cs,{store:t,cursor:e,revision:r}),c("label",{children:[c("span",{"aria-hidden":"true",children:"\u203A"}),
c("input",{ref:p,id:"prompt","aria-label":"Debugger command",placeholder:"until staleness > 4",spellcheck:!1,autocomplete:"off",onFocus:()=>t.set({playing:!1,following:!1}),
onKeyDown:b=>{let _=b.currentTarget;if(b.stopPropagation(),b.key==="Enter")g();else if(b.key==="Tab"&&_.value&&!b.shiftKey)v(_).catch(e.onError);else{if(b.key===
"Escape")return _.blur();if(b.key==="ArrowUp"||b.key==="ArrowDown"){let x=m.current;f.current=Math.min(x.length,Math.max(0,f.current+(b.key==="ArrowUp"?1:-1))),
_.value=x[x.length-f.current]??""}else return}b.preventDefault()}}),c("kbd",{children:"/"})]}),a.length>0&&c("p",{class:"completions",children:a.slice(0,60).join(
"  ")}),i.text&&c("pre",{class:i.isError?"error":i.text.trim().split(`
`).length>ps?"long":"",role:"status",tabIndex:-1,children:i.text}),d!==null&&c("p",{class:"earlier-match muted",children:["The run's first match is earlier:"," ",
c("button",{type:"button",class:"link",onClick:()=>{e.go(`goto ${d}`)},children:["event ",d]})]})]})}function so(t,e,n,r){let o=s=>{let{node:a,run:l}=t.state,d=wt(l),u=a===null?Math.min(s,0):d.indexOf(a)+s;t.set({node:d.at(u%d.length)??null})},i={" ":()=>n.toggle(),
ArrowRight:s=>{e.go(s?"step round":"step")},ArrowLeft:s=>{e.go(s?"back round":"back")},Home:()=>{e.go("goto start")},End:()=>{e.go("goto end")},",":()=>je(t,-1),
".":()=>je(t,1),"+":()=>e.zoom(.5),"=":()=>e.zoom(.5),"-":()=>e.zoom(2),0:()=>e.window([0,t.state.run.end]),ArrowDown:()=>o(1),ArrowUp:()=>o(-1),w:()=>{e.why()},
f:()=>t.set({forking:t.state.capabilities.fork}),b:()=>t.set({breakdown:!t.state.breakdown}),c:()=>t.set({expanded:!t.state.expanded}),p:()=>Zt(t),m:()=>oo(),l:()=>ot(
t),g:()=>t.set({grouped:!t.state.grouped}),a:()=>t.set({arrows:!t.state.arrows}),t:()=>pt(),"/":()=>document.getElementById("prompt")?.focus(),"?":()=>t.set({help:!t.
state.help}),Escape:()=>{if(t.state.help||t.state.breakdown){t.set({help:!1,breakdown:!1});return}t.set({node:null,chain:[],error:""}),t.state.tour!==null&&r()}};
addEventListener("keydown",s=>{let a=s.target;if(s.ctrlKey||s.metaKey||s.altKey||a.closest("input, select, textarea")||s.key===" "&&a.closest("button"))return;let l=i[s.
key];l&&(s.preventDefault(),l(s.shiftKey))})}function gn(t,e,n,r){let o=n==="width",{style:i}=document.body,s=()=>e.getBoundingClientRect()[n],a=u=>i.setProperty(r,`${u}px`),l=u=>o?u.clientX:u.clientY;t.tabIndex=
0,t.title="Drag to resize",t.setAttribute("role","separator"),t.setAttribute("aria-orientation",o?"vertical":"horizontal");let d=0;t.addEventListener("pointerdo\
wn",u=>{u.preventDefault(),t.setPointerCapture(u.pointerId),d=l(u)+s()}),t.addEventListener("pointermove",u=>{t.hasPointerCapture(u.pointerId)&&a(d-l(u))}),t.addEventListener(
"dblclick",()=>i.removeProperty(r)),t.addEventListener("keydown",u=>{let m=o?["ArrowLeft","ArrowRight"]:["ArrowUp","ArrowDown"];m.includes(u.key)&&(u.stopPropagation(),
a(s()+(u.key===m[0]?32:-32)))})}var ms=["recording","event","node","from","to"];function ao(){let t=new URLSearchParams(location.hash.slice(1)),e={};for(let n of ms){let r=Number.parseInt(t.get(
n)??"",10);Number.isSafeInteger(r)&&(e[n]=r)}return e.metrics=t.getAll("metric"),e.colorMetric=t.get("colorMetric")??"",e}function fs({recording:t,event:e,node:n,
metrics:r,colorMetric:o,window:i}){let s=new URLSearchParams;t>0&&s.set("recording",String(t)),s.set("event",String(e)),n!==null&&s.set("node",String(n));for(let a of r)
s.append("metric",a);return o&&s.set("colorMetric",o),s.set("from",String(i[0])),s.set("to",String(i[1])),`#${s}`}function lo(t){let e;t.subscribe(()=>{clearTimeout(
e),e=setTimeout(()=>{t.state.playing||history.replaceState(null,"",fs(t.state))},250)})}function $e({values:t,width:e,height:n,label:r,scale:o=1,signed:i=!1}){let s=se(null);return L(()=>{let a=s.current?.getContext("2d");if(!a)return;let l=a.createImageData(
e,n),d=e*n,u=t.reduce((m,f)=>Math.max(m,Math.abs(f??0)),1e-30);for(let m=0;m<d;++m){let f=i?hs(He(.5+.5*(t[m]??0)/u)):[0,1,2].map(p=>t[t.length>=3*d?m+p*d:m]??0);
l.data.set([...f,255],4*m)}a.putImageData(l,0,0)},[t,e,n]),c("canvas",{ref:s,class:"pixels",role:"img","aria-label":r,title:r,width:e,height:n,style:{width:Y(e*
o),height:Y(n*o)}})}function hs(t){return(t.match(/\d+/g)??[]).map(Number)}var gs=64,Ne={width:11,height:56};function bs({layer:t}){let e=Math.max(...t.histogram,1),n=t.histogram.length*Ne.width;return c("svg",{class:"histogram",viewBox:`\
0 0 ${n} ${Ne.height}`,role:"img","aria-label":`Histogram of ${t.name}`,children:t.histogram.map((r,o)=>{let i=r===0?0:1+(Ne.height-1)*(r/e);return c("rect",{x:o*
Ne.width,y:Ne.height-i,width:Ne.width-1,height:i,children:c("title",{children:r})})})})}function vs({layer:t}){let{values:e,shape:n}=t;if(!e)return null;let[r=1,
o=1,i=1,s=1]=n;if(n.length===4&&i*s>1){let a=i*s,l=Math.min(gs,r*o);return c("div",{class:"maps",children:Array.from({length:l},(d,u)=>c($e,{values:e.slice(u*a,
(u+1)*a),width:s,height:i,scale:Math.max(2,Math.floor(30/s)),label:`Kernel from channel ${u%o} to ${Math.floor(u/o)}`,signed:!0}))})}return n.length!==2||r*o<16?
null:c($e,{values:e,width:o,height:r,scale:Math.min(8,300/o),label:`${t.name}: one row per output`,signed:!0})}function co({layer:t}){return c("div",{class:"lay\
er",children:[c("p",{class:"muted",children:[t.name," \xB7 ",t.shape.join(" \xD7 "),t.no_numbers>0&&` \xB7 ${t.no_numbers} non-finite values`]}),c(bs,{layer:t}),
c("p",{class:"ends muted",children:[c("span",{children:F(t.min)}),c("span",{children:F(t.max)})]}),c(vs,{layer:t})]})}var ys=[["weights","parameters"],["grad","gradient"],["optimizer","optimizer"],["state","protocol state"],["buffers","buffers"]];async function _s(t,e,n,r){let[
o,i]=r.split(" ");if(o==="mean")return{of:"mean"};if(o==="node")return{to:{...uo(t,n),node:Number(i)}};if(o==="pinned"&&t.pinned)return{to:{...t.pinned,node:e}};
if(o==="run"){let s=Number(i),a=await C("moment",{recording:s,time:Math.floor(t.time)});return{to:{recording:s,event:a.event??0,node:e}}}return{}}var uo=({recording:t},e)=>({
recording:t,event:e});function xs({store:t,cursor:e,id:n}){let{result:r}=We(t,`when ${n}`),o=r?.answer.event;return o?c("p",{class:"muted",children:["Last updat\
ed when ",bt(t.state.run,o),","," ",c("button",{type:"button",class:"link",onClick:()=>{e.go(`goto ${o.sequence}`)},children:["event ",o.sequence]})]}):null}function po({
store:t,cursor:e,node:n}){let{run:r,recordings:o,recording:i,pinned:s,capabilities:a}=t.state,[l,d]=M("weights"),[u,m]=M(""),[f,p]=M(""),[g,v]=M(0);L(()=>m(""),
[i]);let{response:h,error:b}=ft(t,`${n} ${l} ${u} ${f} ${g}`,async(k,T)=>C("layers",{...uo(k,T),node:n,kind:l,layer:f,...await _s(k,n,T,u)})),_=()=>{C("command",
{recording:i,event:0,line:"exact on"}).then(()=>v(g+1)).catch(e.onError)},x=k=>t.set({metrics:[...new Set([q+k,...t.state.metrics])]}),y=h?.layers??[],w=y.find(
k=>k.name===f),S=k=>u?k.distance:k.shape.length===0?k.max:k.norm,R=Math.max(...y.map(k=>S(k)??0),1e-30),$=r.nodes[n]?.id??n;return c(I,{children:[c("div",{class:"\
choice",children:[c("select",{"aria-label":"State",value:l,onChange:k=>d(k.currentTarget.value),children:ys.map(([k,T])=>c("option",{value:k,children:T}))}),c("\
select",{"aria-label":"Compared with",value:u,onChange:k=>m(k.currentTarget.value),children:[c("option",{value:"",children:"norm"}),l==="weights"&&c("option",{value:"\
mean",children:"distance to the mean"}),s&&c("option",{value:"pinned",children:"distance to the pinned event"}),o.map((k,T)=>T!==i&&c("option",{value:`run ${T}`,
children:["distance to ",oe(o,T)]})),r.nodes.slice(0,500).map((k,T)=>T!==n&&c("option",{value:`node ${T}`,children:["distance to ",k.name]}))]})]}),b&&c("p",{class:"\
muted",children:b}),a.exact&&(b||h&&!h.exact)&&c("p",{class:"muted",children:[h&&!b&&`Showing the snapshot at event ${h.event}. `,c("button",{type:"button",class:"\
link",onClick:_,children:"Re-execute for the exact state"})]}),l==="state"&&h&&y.length===0&&c("p",{class:"muted",children:"This node has no protocol state."}),
y.length>0&&c("table",{children:c("tbody",{children:y.map(k=>c("tr",{"aria-current":k.name===f,children:[c("td",{children:c("button",{type:"button",class:"link",
onClick:()=>p(k.name===f?"":k.name),children:k.name})}),c("td",{class:"number",children:F(S(k))}),c("td",{class:"bars",children:c("meter",{min:0,max:R,value:S(k)??
0,"aria-label":k.name})}),l==="state"&&c("td",{children:c("button",{type:"button",class:"link","aria-label":`Plot ${k.name} over time`,onClick:()=>x(k.name),children:"\
plot"})})]}))})}),w&&c(co,{layer:w}),l==="weights"&&c(xs,{store:t,cursor:e,id:$})]})}function mo(t){return String(t).replace(" ","\u2423").replace(`
`,"\u21B5").replace("	","\u21E5")}function fo({store:t,node:e}){let{response:n,error:r}=ft(t,String(e),({recording:a},l)=>C("predictions",{recording:a,event:l,node:e}));
if(r)return c("p",{class:"muted",children:r});if(!n)return c("p",{class:"muted",children:"Loading the data\u2026"});let[o=1,i=1]=n.shape.slice(-2),s=n.samples.filter(
a=>a.classes?.[0]?.[0]===a.target).length;return c(I,{children:[c("p",{class:"muted",children:[n.samples[0]?.classes&&`${s} of ${n.samples.length} test samples \
classified correctly. `,"These predictions use the node's own parameters, or the joined model if the task has parts. The test metrics may score another model, s\
uch as that of the last complete round."]}),c("ul",{class:"samples",children:n.samples.map(({pixels:a,context:l,target:d,classes:u,output:m})=>c("li",{class:u&&
u[0]?.[0]!==d?"wrong":"",children:[a&&c($e,{values:a,width:i,height:o,scale:Math.max(1,56/i),label:`True class: ${d}`}),l&&c("samp",{children:[l,c("mark",{children:mo(
d)})]}),u?u.map(([f,p])=>c("span",{"aria-current":f===d,children:[mo(f)," ",c("meter",{min:0,max:1,value:p})]})):`${F(m)} (target ${F(Number(d))})`]}))}),n.maps&&
c(I,{children:[c("p",{class:"muted",children:["Activations of ",n.maps.layer," for the first sample:"]}),c("div",{class:"maps",children:n.maps.maps.map((a,l)=>c(
$e,{values:a,width:n.maps?.width??1,height:n.maps?.height??1,scale:Math.max(1,44/(n.maps?.width??1)),label:`Channel ${l}`}))})]})]})}var ws=["Parameters","Predictions","Inbox","Links","Options"];function ho({store:t,cursor:e,player:n}){let{node:r,run:o,playing:i,capabilities:s}=N(t,"node","ru\
n","moment","playing"),[a,l]=M("Parameters"),d=ws.filter(p=>p==="Predictions"?o.has_model&&s.predict:o.has_model||p!=="Parameters"),u=d.includes(a)?a:d[0];if(r===
null)return null;let m=o.nodes[r];if(!m)return null;let f=kt(o,r);return c("section",{children:[c("div",{class:"title",children:[c("h2",{children:ht(m.name)}),c(
"button",{type:"button",class:"plain","aria-label":"Close",onClick:()=>t.set({node:null}),children:"\xD7"})]}),c(ks,{store:t,player:n,node:r}),f&&c("p",{class:"\
muted",children:["Computes ",f.toFixed(1)," times as long as the median ",m.role,"."]}),c("div",{role:"tablist",class:"tabs",children:d.map(p=>c("button",{type:"\
button",role:"tab","aria-selected":p===u,onClick:()=>l(p),children:p}))}),c("div",{class:i?"outdated":"",children:[u==="Parameters"&&c(po,{store:t,cursor:e,node:r}),
u==="Predictions"&&c(fo,{store:t,node:r}),u==="Inbox"&&c(Ss,{store:t,id:m.id}),u==="Options"&&c(Cs,{store:t,id:m.id})]}),u==="Links"&&c(Ms,{store:t,node:r})]})}
function ks({store:t,player:e,node:n}){let{run:r,moment:o,time:i}=N(t,"moment","time","playing"),[s,a]=e.activityAt(n,i),[,,l=0,d=0]=o?.nodes[n]??[];return c("p",
{class:"muted",children:[gt(r,n,s,a)," \xB7 step ",l," \xB7"," ",d," inbound"]})}function Ss({store:t,id:e}){let{result:n,error:r}=We(t,`show ${e} inbox`),o=n?.
answer.inbox??[];return r?c("p",{class:"muted",children:r}):n&&o.length===0?c("p",{class:"muted",children:"No pending messages."}):c("table",{children:c("tbody",
{children:o.slice(0,50).map(i=>c("tr",{children:[c("td",{children:ee(i.kind)}),c("td",{children:i.source>=0&&i.source!==i.destination?`from ${i.source}`:"local"}),
c("td",{class:"number",children:["at ",P(i.time)]})]}))})})}function Ms({store:t,node:e}){let{run:n}=t.state,r=n.edges.filter(([o,i])=>o===e||i===e);return c("t\
able",{children:[c("thead",{children:c("tr",{children:[c("th",{children:"edge"}),c("th",{class:"number",children:"messages"}),c("th",{class:"number",children:"s\
ent"}),c("th",{class:"number",children:"mean latency"})]})}),c("tbody",{children:r.slice(0,200).map(([o,i,s,a,l])=>c("tr",{children:[c("td",{children:c("button",
{type:"button",class:"link",onClick:()=>t.set({node:o===e?i:o}),children:o===e?`to ${n.nodes[i]?.id}`:`from ${n.nodes[o]?.id}`})}),c("td",{class:"number",children:s}),
c("td",{class:"number",children:Ce(a)}),c("td",{class:"number",children:P(l)})]}))})]})}function Cs({store:t,id:e}){let{result:n,error:r}=We(t,`show ${e} option\
s`);return c("pre",{children:n?.text??r})}var go=4,bo=.5,Ts=3,Ps=1500,Es=6;function Rs({spans:t,shades:e,causes:n},r){let o=new Map,i=(d,u,m)=>{let f=`${d} ${u}`;o.set(f,(o.get(f)??0)+m)};for(let[d,u,m,
f]of t??[])i(m,m===2?f:-1,u-d);[...e??""].forEach((d,u)=>{if(d==="-")return i(0,-1,1);if(d==="!")return i(3,-1,1);let m=(d.charCodeAt(0)-65)/25;i(1,-1,m),i(Number(
n?.[u]),-1,1-m)});let[s]=[...o].sort((d,u)=>u[1]-d[1]),[a=0,l=-1]=s?.[0].split(" ").map(Number)??[];return[r,r,a,l]}function $s(t,e,n){let r=[],o=new Set(n?.messages.
map(([a])=>a)),i=new Map,s=[...t].sort((a,l)=>a[4]-l[4]);for(let[a,l,d,u,m,f,p]of s){if(d<0)continue;let g=`${d} ${u} ${l}`,v=y=>y>m,h=[...i.get(g)?.real.filter(
v)??[],f],b=i.get(g)?.drawn.filter(v)??[];if(i.set(g,{real:h,drawn:b}),!(n&&m<n.to?o.has(a):b.length<h.length))continue;let x=Math.max(f,m+e);b.push(x),r.push([
a,l,d,u,m,x,p])}return r}var At=class{constructor(e,n){this.store=e;this.cursor=n;this.#i=new B("traffic",r=>this.#c({traffic:r}),n.onError),this.#r=new B("lane\
s",r=>this.#c({lanes:r}),n.onError),e.subscribe(r=>{(r.has("run")||r.has("speed"))&&this.#h(),r.has("playing")&&e.state.playing&&this.#g()})}store;cursor;#e=[];#n=Number.
NEGATIVE_INFINITY;#t={};#i;#r;#l=0;#a=0;toggle(){let{playing:e,time:n,run:r}=this.store.state;!e&&n>=r.end&&this.cursor.scrub(0),this.store.set({playing:!e,following:!1,
error:""})}messagesAt(e){return this.#m(e)?.messages??[]}activityAt(e,n){let{playing:r,moment:o}=this.store.state,i=r?this.#p(e,n):void 0;if(i){let[a,l,d,u]=i;return[
d,u,l>a?(n-a)/(l-a):-1]}let s=o?.nodes[e];return s?[s[0],s[1],-1]:[0,-1,-1]}#p(e,n){let r=this.#m(n)?.spans.get(e);if(!r)return;let o=0,i=r.length;for(;o<i;){let s=o+
i>>1;r[s][1]>n?i=s:o=s+1}return r[o]}#m(e){return this.#e.find(n=>e>=n.from&&e<n.to)}#h(){this.#e=[],this.#t={},this.#n=Number.NEGATIVE_INFINITY}#g(){this.#h(),
this.#l=performance.now(),requestAnimationFrame(this.#s)}#s=e=>{let{playing:n,speed:r,run:o,window:i}=this.store.state;if(!n)return;let s=Math.min((e-this.#l)/1e3,
.1);this.#l=e;let a=this.store.state.time;this.#o(a);let l=this.#e.length===0?a:Math.min(a+s*r,o.end);e-this.#a>120||l===o.end?(this.#a=e,this.cursor.follow(l)):
this.store.set({time:l});let d=Math.max(i[1]-i[0],r*Ts);l>i[1]-(i[1]-i[0])/5&&i[1]<o.end&&this.cursor.window([l-d/5,l+d*4/5]),l>=o.end?this.store.set({playing:!1,
following:o.state===1}):requestAnimationFrame(this.#s)};#o(e){let{recording:n,speed:r}=this.store.state,o=this.#e.at(-1),i=o?o.to:Math.floor(e);if(this.#n===i||
o&&o.to-e>r*go/2)return;this.#n=i;let s=i+Math.max(2,Math.ceil(r*go)),a=i-Math.ceil(r*bo);this.#i.request({recording:n,from:a,to:s,limit:Ps}),this.#r.request({recording:n,
from:i,to:s,columns:600})}#c(e){this.#t={...this.#t,...e};let{traffic:n,lanes:r}=this.#t;if(!n||!r||r.from!==this.#n||n.to!==r.to)return;let o=new Map,{speed:i,
run:s}=this.store.state,a=i>Es*Ae(s);for(let l of r.lanes)a?o.set(l.node,[Rs(l,r.to)]):l.spans&&o.set(l.node,l.spans);this.#e=[...this.#e.slice(-1),{from:r.from,
to:r.to,messages:$s(n.events,i*bo,this.#e.at(-1)),spans:o}],this.#t={}}};var j=112,ae=28,Se=18,Ns=400,Ls=26;function vo(t,e,n){let r=A(),{run:o,window:i}=n,[s,a]=i;t.font=`11px ${r.font}`,t.textBaseline="middle",t.textAlign="center";
let l=yt(s,a,e.width-j);for(let{value:d,label:u}of l){if(d>o.end)continue;let m=e.x(d);t.strokeStyle=r.line,t.lineWidth=1,t.beginPath(),t.moveTo(m,Se+2),t.lineTo(
m,e.height),t.stroke();let f=u.length*ce/2;m-f<j||m+f>e.width||(t.fillStyle=r.muted,t.fillText(u,m,Se/2+1))}}function yo(t,e,n){let r=A(),{node:o,run:i}=n;t.textAlign=
"right",t.textBaseline="middle";for(let s of e.visible){t.font=`${s===o?600:400} 12px ${r.font}`,t.fillStyle=s===o?r.accent:r.muted;let a=z(i,s)+(kt(i,s)?" (slo\
w)":"");t.fillText(a,j-10,e.y(s),j-12)}}function _o(t,e,{lanes:n},r){if(e.laneHeight<Ls)return;let o=A();t.font=`10px ${o.font}`,t.fillStyle=o.muted,t.textAlign=
"center",t.textBaseline="bottom";for(let{node:i,spans:s}of n)for(let[a,l,d,u]of s??[]){if(u<0)continue;let m=d===2?`waits for ${z(r,u)}`:V[d],f=Math.max(e.x(a),
j),p=Math.min(e.x(l),e.width);t.measureText(m).width+8<p-f&&t.fillText(m,(f+p)/2,e.y(i)-4)}}function xo(t,e,n){let r=Math.max(6,e.laneHeight-6),{from:o,to:i,lanes:s}=n;
for(let{node:a,spans:l,shades:d,causes:u}of s){let m=e.y(a)-r/2;for(let[p,g,v]of l??[]){let h=e.x(p);t.fillStyle=re(v);let b=v!==1&&v!==3,_=Math.max(e.x(g)-h-(v===
1?1:0),.75);t.fillRect(h,b?m+r*.35:m,_,b?r*.3:r)}if(!d)continue;let f=(i-o)/d.length;for(let p=0;p<d.length;++p){let g=d[p],v=e.x(o+p*f),h=e.x(o+(p+1)*f)-v+.5,b=g===
"-"||g==="!"?0:(g.charCodeAt(0)-65)/25;if(g==="-"){t.fillStyle=re(0),t.fillRect(v,m+r*.35,h,r*.3);continue}t.fillStyle=re(g==="!"?3:Number(u?.[p])),t.fillRect(v,
m,h,r),t.fillStyle=re(1),t.fillRect(v,m+r*(1-b),h,r*b)}}}function wo(t,e,n,r){let{whole:o,messages:i,events:s}=n,{arrows:a,node:l,run:d}=r,{kinds:u,text:m}=A(),
f=a&&i<=Ns;for(let[,p,g,v,h,b]of s){let _=e.x(b);f&&g>=0&&(t.globalAlpha=l===null||l===g||l===v?.55:.12,t.strokeStyle=u[_e(d,p)]??"",t.lineWidth=1,t.beginPath(),
t.moveTo(e.x(h),e.y(g)),t.lineTo(_,e.y(v)),t.stroke()),o&&(t.globalAlpha=.8,t.fillStyle=g>=0?u[_e(d,p)]??"":m,t.beginPath(),t.arc(_,e.y(v),g>=0?2.5:1.5,0,2*Math.
PI),t.fill())}t.globalAlpha=1}function ko(t,e,n){let{chain:r,run:o}=n,i=r.at(-1);if(i===void 0)return;let s=new Map(o.nodes.map((u,m)=>[u.id,m])),a=u=>[e.x(u.time),
e.y(s.get(u.destination)??0)],{accent:l,background:d}=A();t.strokeStyle=l,t.lineWidth=2.5,t.lineJoin="round",t.beginPath();for(let u of me.get(i)??[])t.lineTo(...a(
u));t.stroke(),t.lineWidth=1;for(let u of(me.get(i)??[]).slice(-60))t.beginPath(),t.arc(...a(u),4,0,2*Math.PI),t.fillStyle=l,t.fill(),t.strokeStyle=d,t.stroke()}var As=13,Is=32,Fs=4e3,Ds=6,It=class{constructor(e,n,r,o){this.container=e;this.tip=n;this.store=r;this.cursor=o;this.#a=document.createElement("div"),this.#a.className=
"spacer";let i=r.redraw(["run","revision","event","time","window","node","chain","hover","arrows"],()=>this.#d());this.#e=new we(e,()=>{this.#x(),this.#h(),this.#d()}),
e.append(this.#a),this.#i=new B("lanes",s=>{this.#n=s,i()},o.onError),this.#r=new B("traffic",s=>{this.#t=s,i()},o.onError),r.subscribe(s=>{(s.has("run")||s.has(
"revision"))&&this.#g(),s.has("run")&&(this.#n=null,this.#t=null,this.container.scrollTop=0),(s.has("window")||s.has("run")||s.has("revision"))&&this.#x(),s.has(
"node")&&this.#h()}),e.addEventListener("scroll",()=>this.#x()),this.#g(),this.#_()}container;tip;store;cursor;#e;#n=null;#t=null;#i;#r;#l=null;#a;#p=[];#m=[];#h(){
let{node:e}=this.store.state;if(e===null)return;let n=(this.#m[e]??0)*this.#o,r=this.#e.height-ae-this.#o;(n<this.container.scrollTop||n>this.container.scrollTop+
r)&&(this.container.scrollTop=n-r/2)}#g(){this.#p=wt(this.store.state.run);for(let[e,n]of this.#p.entries())this.#m[n]=e;this.container.style.setProperty("--lan\
es",String(this.#s))}get#s(){return this.store.state.run.nodes.length}get#o(){let e=(this.#e.height-ae-2)/Math.max(this.#s,1);return Math.min(Is,Math.max(As,e))}get#c(){
return Math.floor(this.container.scrollTop/this.#o)}get#b(){let e=Math.ceil(this.#e.height/this.#o)+1;return this.#p.slice(this.#c,this.#c+e)}#x(){let{recording:e,
window:n}=this.store.state,[r,o]=n,i=Math.min(4e3,Math.max(1,Math.floor((this.#e.width-j)/2)));this.#a.style.height=`${Math.max(0,this.#o*this.#s+ae-this.#e.height)}\
px`,this.#i.request({recording:e,from:r,to:o,nodes:this.#b,columns:i}),this.#r.request({recording:e,from:r,to:o,limit:Fs})}#v(e){let[n,r]=this.store.state.window;
return j+(e-n)/(r-n)*(this.#e.width-j)}#u(e){let[n,r]=this.store.state.window;return n+(e-j)/(this.#e.width-j)*(r-n)}#y(e){let n=this.#m[e]??-1;return ae+(n-this.#c+
.5)*this.#o}#S(){return{width:this.#e.width,height:this.#e.height,laneHeight:this.#o,visible:this.#b,x:e=>this.#v(e),y:e=>this.#y(e)}}#d(){let e=this.#e.clear(),
{width:n,height:r}=this.#e,{time:o,hover:i,run:s,recordings:a,recording:l}=this.store.state,d=A();e.save(),e.beginPath(),e.rect(j,0,n-j,r),e.clip();let u=this.#S(),
{state:m}=this.store;vo(e,u,m),this.#n&&xo(e,u,this.#n),this.#t&&wo(e,u,this.#t,m),this.#n&&_o(e,u,this.#n,s),ko(e,u,m);let f=Math.min(r,ae+this.#o*s.nodes.length),
p=a[l]?.fork;e.setLineDash([4,3]),p&&this.#w(e,p.time,d.text,f),e.setLineDash([]),i!==null&&this.#w(e,i,d.faint,f),this.#w(e,o,d.accent,f),e.fillStyle=d.accent,
e.beginPath();let g=this.#v(o);e.moveTo(g-5,Se),e.lineTo(g+5,Se),e.lineTo(g,Se+8),e.fill(),e.restore(),yo(e,u,m)}#w(e,n,r,o){e.strokeStyle=r,e.lineWidth=1.5,e.beginPath(),
e.moveTo(this.#v(n),Se),e.lineTo(this.#v(n),o),e.stroke()}#f(e,n){if(!this.#t?.whole)return null;let r=null,o=Ds;for(let i of this.#t.events){let s=Math.abs(this.#v(
i[5])-e);s<=o&&Math.abs(this.#y(i[3])-n)<this.#o/2&&([r,o]=[i,s])}return r}#_(){let e=this.#e.canvas,n=!1;e.addEventListener("pointerdown",o=>{if(o.button!==0)return;
if(o.offsetX<j){let s=this.#M(o.offsetY);this.store.set({node:s===this.store.state.node?null:s});return}e.setPointerCapture(o.pointerId),n=!0,this.store.set({playing:!1});
let i=this.#f(o.offsetX,o.offsetY);i?this.cursor.visit(i[0]).catch(this.cursor.onError):this.cursor.scrub(this.#u(o.offsetX))}),e.addEventListener("pointermove",
o=>{this.#l={x:o.offsetX,y:o.offsetY},n&&o.movementX!==0&&this.cursor.scrub(this.#u(o.offsetX)),this.store.set({hover:o.offsetX<j?null:this.#u(o.offsetX)}),this.#C(
o)});let r=()=>{n=!1};e.addEventListener("pointerup",r),e.addEventListener("pointercancel",r),e.addEventListener("pointerleave",()=>{this.#l=null,this.tip.hidden=
!0,this.store.set({hover:null})}),e.addEventListener("dblclick",()=>this.cursor.window([0,this.store.state.run.end])),e.addEventListener("wheel",o=>this.#P(o),{
passive:!1})}#P(e){let n=this.#o*this.#s+ae>this.#e.height+1,[r,o]=this.store.state.window;if(Math.abs(e.deltaX)>Math.abs(e.deltaY)||e.shiftKey){let i=(e.deltaX||
e.deltaY)/this.#e.width*(o-r);this.cursor.window([r+i,o+i])}else{if(n&&!e.ctrlKey&&!e.metaKey&&!e.altKey)return;this.cursor.zoom(Math.exp(e.deltaY/400),this.#u(
e.offsetX))}e.preventDefault()}#M(e){let n=this.#c+Math.floor((e-ae)/this.#o);return e>ae?this.#p[n]??null:null}#C(e){let n=this.#l&&e.offsetX>j?this.#k(e.offsetX,
e.offsetY):"";this.tip.hidden=n==="",this.tip.textContent=n;let r=Math.min(e.clientX+14,innerWidth-this.tip.offsetWidth-8);this.tip.style.transform=`translate(${r}\
px, ${e.clientY-this.tip.offsetHeight-12}px)`}#k(e,n){let{run:r}=this.store.state,o=this.#f(e,n);if(o){let[g,v,h,b,_,x]=o,y=h>=0?` from ${z(r,h)}, latency ${P(x-
_)}`:"";return`#${g} ${ee(r.kinds[v]??"")}${y} \u2192 ${z(r,b)}`}let i=this.#M(n),s=this.#u(e),l=this.#n?.lanes.find(g=>g.node===i)?.spans?.find(([g,v])=>s>=g&&
s<v);if(!l||i===null)return"";let[d,u,m,f]=l,p=gt(r,i,m,f);return`${z(r,i)}: ${p}, ${P(u-d)}`}};var bn=[{title:"Four nodes train one model",text:"Each circle is a node. It fills while the node computes a gradient. The dots are messages: parameters in fligh\
t to a neighbor.",selector:".graph",onEnter:({store:t,player:e})=>{t.set({node:null,chain:[],speed:Ae(t.state.run)}),t.state.playing||e.toggle()}},{title:"Strag\
glers",text:"Node 2 is slow. Its neighbors block until its parameters arrive. A dotted arrow points from each blocked node to the node it is waiting for.",selector:"\
.graph",onEnter:({cursor:t})=>t.go("goto 24ms")},{title:"Timeline",text:"Each node has a lane: blue is compute time, yellow is waiting for another node, and gre\
en is latency. Drag to seek, scroll to zoom, or click an event to jump to it.",selector:".timeline",onEnter:({cursor:t,store:e})=>t.window([0,Math.min(e.state.run.
end,12*e.state.run.pace)])},{title:"Causal chain",text:"Every event records its cause. Follow the chain backward to find the nodes that delayed this event.",selector:"\
.aside",onEnter:async({cursor:t})=>{await t.go("goto 100ms"),await t.why()}},{title:"Node inspector",text:"Click a node to inspect its parameters by layer, its \
pending messages, and its predictions on test images.",selector:".aside",onEnter:({store:t})=>t.set({chain:[],node:2})},{title:"Metrics",text:"The charts plot a\
ny recorded metrics over the whole run. Drag to select the range that the timeline shows.",selector:".charts",onEnter:({store:t})=>t.set({node:null})},{title:"F\
orking",text:"Press f to branch the run at the current event with new settings, such as a slower link or a node crash. The charts overlay both runs. Press ? for\
 all shortcuts.",selector:".aside"}];function So({store:t,cursor:e,player:n,end:r}){let{tour:o}=N(t,"tour"),i=o===null?void 0:bn[o];if(L(()=>{if(!i)return;ut("t\
oured","yes"),i.onEnter?.({store:t,cursor:e,player:n});let a=document.querySelector(i.selector);return a?.classList.add("tour-target"),()=>a?.classList.remove("\
tour-target")},[o]),o===null||!i)return null;let s=o===bn.length-1;return c("section",{class:`tour ${i.selector===".aside"?"":"right"}`,role:"dialog","aria-labe\
l":"Tour","aria-live":"polite",children:[c("p",{class:"muted",children:[o+1," of ",bn.length]}),c("h2",{children:i.title}),c("p",{children:i.text}),c("p",{children:[
o>0&&c("button",{type:"button",onClick:()=>t.set({tour:o-1}),children:"Back"})," ",c("button",{type:"button",class:"play",onClick:()=>s?r():t.set({tour:o+1}),children:s?
"Done":"Next"})," ",!s&&c("button",{type:"button",class:"plain",onClick:r,children:"Skip"})]})]})}var zs=250;function Mo(t,e,n){let r=t.state===1,o=m=>r||t.metrics.includes(m??"")?m:void 0,i=[...new Set(n.metrics)].filter(m=>o(m)||m.startsWith(q)),{window:s,
speed:a}=Ie(t),{from:l,to:d}=n,u=l!==void 0&&d!==void 0&&d>l;return{recording:e,run:t,following:r&&n.event===void 0,grouped:t.nodes.length>zs,event:Math.min(Math.
max(n.event??0,t.first-1),t.first+t.events-1),time:0,playing:!1,speed:a,window:u?[l,d]:s,node:n.node!==void 0&&n.node>=0&&n.node<t.nodes.length?n.node:null,chain:[],
metrics:i.length>0?i:Fe(t),colorMetric:o(n.colorMetric)??"",moment:null,error:""}}function Co({window:t,node:e,metrics:n,colorMetric:r}){let[o,i]=t;return{from:o,
to:i,metrics:n,colorMetric:r,...e===null?{}:{node:e}}}function Os({recordings:t,recording:e},n){let[r,o]=[t[e]?.fork,t[n]?.fork];return r?.parent===n?r.event:o?.
parent===e?o.event:r&&r.parent!==null&&r.parent===o?.parent?Math.min(r.event,o.event):0}function X(t,e,n="div"){let r=document.createElement(n);return r.className=
t,e.append(r),r}async function Hs(){Kn();let t=ao(),e=()=>C("recordings",{}),{recordings:n,can:r}=await e(),o=Math.min(Math.max(t.recording??0,0),n.length-1),i=await C(
"run",{recording:o}),s=new nt({recordings:n,capabilities:r,revision:0,hover:null,arrows:!0,edges:"bytes",pinned:null,expanded:!1,help:!1,breakdown:!1,forking:!1,
tour:null,...Mo(i,o,t)}),a=new Ct(s),l=new At(s,a),d=new rt(s,a),u=async(W,J={})=>{try{s.set({playing:!1});let ne=await C("run",{recording:W});s.set({recordings:(await e()).
recordings,...Mo(ne,W,J)}),a.refresh()}catch(ne){a.onError(ne)}},m=async W=>{let{state:J}=s,ne=J.event<=Os(J,W);await u(W,{...Co(J),...ne?{event:J.event}:{}}),s.
state.recording===W&&(s.set({speed:J.speed,following:!1}),ne?s.set({time:J.time}):a.scrub(J.time))},f=null,p=async()=>{s.set({help:!1,playing:!1,expanded:!1});try{
let{recording:W}=await C("tour",{});f=s.state.recording,await u(W),s.set({tour:0})}catch(W){a.onError(W)}},g=()=>{s.set({tour:null,playing:!1}),f!==null&&u(f),f=
null},v=document.body,h=()=>{document.title=`${s.state.run.name} \u2013 CaPS`};h(),s.subscribe(h);let b=X("top",v),_=X("stage",v,"main"),x=X("network",_),y=X("l\
egend-container",x),w=X("graph",x),S=X("splitter",_),R=X("charts",_),$=X("aside",_,"aside"),k=X("splitter",v),T=X("middle",v),K=X("timeline",v),H=X("tip",v),O=X(
"help",v);H.hidden=!0,gn(S,R,"width","--charts-width"),gn(k,K,"height","--timeline-height"),s.subscribe(()=>v.classList.toggle("expanded",s.state.expanded));let fe=r.
tour&&ze("toured")===void 0;if(ve(c(ur,{store:s,open:W=>{m(W)},tour:fe?()=>{p()}:null}),b),ve(c(pr,{store:s}),y),ve(c(dr,{store:s,cursor:a,player:l}),T),ve(c(Rr,
{store:s,cursor:a}),R),ve(c(I,{children:[c(ro,{store:s,tour:()=>{p()}}),c(hr,{store:s}),c(Ar,{store:s,open:async(W,J)=>{let{speed:ne}=s.state;await u(W,Co(s.state)),
s.set({speed:ne}),await d.seekWhenAvailable(J)}}),c(So,{store:s,cursor:a,player:l,end:g})]}),O),ve(c(I,{children:[c("div",{class:"cards",children:[c(ho,{store:s,
cursor:a,player:l}),c($r,{store:s,cursor:a,player:l})]}),c(io,{store:s,cursor:a,switchTo:m})]}),$),new Lt(w,s,a,l),new It(K,H,s,a),so(s,a,l,g),lo(s),i.events!==
0){if(a.refresh(),i.name==="tour"&&ze("toured")===void 0)return s.set({tour:0});t.event!==void 0&&await a.go(t.event<i.first?"goto start":`goto ${t.event}`)}}Hs().
catch(t=>{X("failed",document.body,"p").textContent=t.message});})();
